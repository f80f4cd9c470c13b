/// The groups of a node on Apache Ratis, and the leader's part of the rule for one-sided reads.
@NullMarked
package io.leasehold.replication.raft;

import org.jspecify.annotations.NullMarked;
