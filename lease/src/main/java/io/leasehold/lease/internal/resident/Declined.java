package io.leasehold.lease.internal.resident;

import io.leasehold.lease.HeapKind;

/// Ends an operation of a resident engine that has not taken effect. Its client then runs it one-sidedly, and so waits, makes room or
/// reports the damage. It has no stack trace, since a client can cause any number of them.
public final class Declined extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final HeapKind kind;
    private final int lackingBytes;

    public Declined(String reason) {
        this(reason, HeapKind.DATA, 0);
    }

    /// For an operation that has lacked a block.
    Declined(String reason, HeapKind kind, int lackingBytes) {
        super(reason, null, false, false);
        this.kind = kind;
        this.lackingBytes = lackingBytes;
    }

    public HeapKind kind() {
        return kind;
    }

    /// 0 unless the operation has lacked a block of [#kind()].
    public int lackingBytes() {
        return lackingBytes;
    }
}
