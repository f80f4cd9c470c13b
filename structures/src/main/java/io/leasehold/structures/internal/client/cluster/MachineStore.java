package io.leasehold.structures.internal.client.cluster;

import io.leasehold.structures.internal.client.handle.Share;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;

/// Reaches a state machine, with or without replicas. Thread-safe.
public interface MachineStore extends Share.Store {
    String name();

    /// What messages call its kind.
    String noun();

    /// Runs an encoded operation once, and returns the encoded result.
    byte[] apply(String what, byte[] operation, boolean isQuery);

    /// Reads the spec with the settings that it has now.
    Spec readSettings();

    /// Changes the settings that are stated, if the principal and the nodes can, and returns what it has then.
    Spec offerSettings(Operation.Configure stated);

    /// Starts the timeout of an operation.
    RetryDeadline begin(String what);

    TimeLimit timeout();

    Pacing pacing();
}
