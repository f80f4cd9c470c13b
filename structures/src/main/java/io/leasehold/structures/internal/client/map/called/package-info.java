/// The operations of a map as calls, which the node runs.
package io.leasehold.structures.internal.client.map.called;
