/// A durable node: it keeps replicated structures in Raft groups of Apache Ratis. Programs start one by `DurableNode`.
@NullMarked
@InternalApi
package io.leasehold.replication;

import io.leasehold.rdma.internal.shared.InternalApi;
import org.jspecify.annotations.NullMarked;
