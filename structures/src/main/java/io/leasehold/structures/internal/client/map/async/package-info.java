/// The asynchronous operations of a map: their order for each key, and their batches.
package io.leasehold.structures.internal.client.map.async;
