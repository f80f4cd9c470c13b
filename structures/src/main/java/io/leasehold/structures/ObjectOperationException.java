package io.leasehold.structures;

import io.leasehold.lease.LeaseException.Effect;

/// Thrown when the code of an [ObjectType] has thrown at the nodes. The same operation on the same state would fail again.
public final class ObjectOperationException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String thrown;
    private final Effect effect;

    /// For the client of a durable cluster.
    ///
    /// @param what the operation, for the message
    public ObjectOperationException(String what, String thrown, Effect effect) {
        super(what + (effect == Effect.NONE ? " had no effect: " : " has run, and keeps what it changed before it failed: ") + thrown);
        this.thrown = thrown;
        this.effect = effect;
    }

    /// The class and the message of what was thrown, cut to 500 characters.
    public String thrown() {
        return thrown;
    }

    /// `NONE` if a query has failed, or an operation before [ObjectType#apply]. Otherwise it is `UNKNOWN`: the operation has run once, and
    /// all replicas keep what it changed before it threw.
    public Effect effect() {
        return effect;
    }
}
