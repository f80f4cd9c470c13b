/// Byte streams beside the queue pairs of the software fabric. Only the module `lease` uses them, for calls.
package io.leasehold.rdma.internal.stream;
