package io.leasehold.lease;

import org.jspecify.annotations.Nullable;

/// Thrown at once by [Lease#upgrade] when another upgrade to EXCLUSIVE overlaps the lease and came first. Nothing was granted, and the
/// lease lives on. Retrying only holds up the other upgrade: close the lease, acquire a new one, and read again.
public final class UpgradeConflictException extends LeaseConflictException {
    private static final long serialVersionUID = 1;

    UpgradeConflictException(String message, @Nullable Throwable cause) {
        super(false, message, cause);
    }

    /// Reports an upgrade that came second.
    public static UpgradeConflictException of(String message) {
        return new UpgradeConflictException(message, null);
    }
}
