/// A durable node: it keeps replicated structures in Raft groups of Apache Ratis. Programs start one by `DurableNode`.
@NullMarked
package io.leasehold.replication;

import org.jspecify.annotations.NullMarked;
