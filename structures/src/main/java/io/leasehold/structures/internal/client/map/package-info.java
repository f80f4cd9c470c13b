/// The kinds map and cache, and how a client opens them.
package io.leasehold.structures.internal.client.map;
