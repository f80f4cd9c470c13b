package io.leasehold.lease.internal.signals;

/// Says how near a node is to refusing at one limit.
///
/// @param subject the principal, the pool or a silent member; empty for the whole node
public record LimitUsage(Limit limit, String subject, long used, long max) {
    public LimitUsage(Limit limit, long used, long max) {
        this(limit, "", used, max);
    }

    /// It exceeds 1 under a limit that was lowered. A limit of 0 is a ban, which is no reason for an alert while nothing is used.
    public double ratio() {
        return (double) Math.max(0, used) / Math.max(1, max);
    }
}
