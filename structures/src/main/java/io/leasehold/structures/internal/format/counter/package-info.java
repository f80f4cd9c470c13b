/// The stored root of a counter.
package io.leasehold.structures.internal.format.counter;
