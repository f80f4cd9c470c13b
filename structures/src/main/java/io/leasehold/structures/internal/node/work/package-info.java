/// The state machine of a work queue, which a resident engine or the replicas of a group run.
package io.leasehold.structures.internal.node.work;
