/// What all modules of the library use, and no program does.
package io.leasehold.rdma.internal.shared;
