/// The groups of a node on Apache Ratis, and the leader's part of the rule for one-sided reads.
@NullMarked
@InternalApi
package io.leasehold.replication.raft;

import io.leasehold.rdma.internal.shared.InternalApi;
import org.jspecify.annotations.NullMarked;
