package io.leasehold.replication.disk;

import java.io.IOException;
import java.io.Serial;

/// A file is missing, or does not hold what the node has written to it. The message names the file.
public final class Damage extends IOException {
    @Serial
    private static final long serialVersionUID = 1;

    private final boolean isInLog;

    Damage(String message) {
        this(message, false);
    }

    Damage(String message, boolean isInLog) {
        super(message);
        this.isInLog = isInLog;
    }

    /// Whether it lies in entries, which a snapshot can replace.
    public boolean isInLog() {
        return isInLog;
    }
}
