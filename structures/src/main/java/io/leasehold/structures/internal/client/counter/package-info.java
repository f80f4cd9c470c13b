/// The stored format and the operations of `RemoteAtomicLong`.
package io.leasehold.structures.internal.client.counter;
