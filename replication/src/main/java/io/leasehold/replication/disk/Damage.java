package io.leasehold.replication.disk;

import java.io.IOException;
import java.io.Serial;

/// A file is missing, or does not hold what the node has written to it. The message names the file.
public final class Damage extends IOException {
    @Serial
    private static final long serialVersionUID = 1;

    Damage(String message) {
        super(message);
    }
}
