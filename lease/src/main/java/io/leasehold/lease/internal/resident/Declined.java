package io.leasehold.lease.internal.resident;

/// Ends an operation of a resident engine that has not taken effect. Its client then runs it one-sidedly, and so waits, makes room or
/// reports the damage. It has no stack trace, since a client can cause any number of them.
public final class Declined extends RuntimeException {
    private static final long serialVersionUID = 1;

    public Declined(String reason) {
        super(reason, null, false, false);
    }
}
