/// The calls and events of maps and caches.
package io.leasehold.structures.internal.protocol.map;
