/// The interface through which structures use remote memory.
package io.leasehold.structures.internal.memory;
