/// The collection views of a map, and its operations on all entries.
package io.leasehold.structures.internal.client.map.view;
