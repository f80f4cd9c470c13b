/// Work queues: one state machine, which a resident engine or the replicas of a group run.
package io.leasehold.structures.internal.work;
