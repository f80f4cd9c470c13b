/// The state that the operations of one map handle share: the directory, caches, size counters and the expiry clock.
package io.leasehold.structures.internal.client.map.state;
