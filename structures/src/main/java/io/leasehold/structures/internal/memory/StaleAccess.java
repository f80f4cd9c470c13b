package io.leasehold.structures.internal.memory;

/// A lease ended under an operation, which has to start over; never leaves this module.
public final class StaleAccess extends RuntimeException {
    private static final long serialVersionUID = 1;

    public StaleAccess(String message, @org.jspecify.annotations.Nullable Throwable cause) {
        super(message, cause, false, false);
    }
}
