/// The interface through which structures use remote memory, and the timeouts and retries of their operations.
package io.leasehold.structures.internal.memory;
