package io.leasehold.rdma.internal;

import java.io.IOException;

/// A function of the [CLibrary] has failed, and has changed nothing.
public final class ErrnoException extends IOException {
    private static final long serialVersionUID = 1;

    private final int errno;

    ErrnoException(String function, String subject, int errno) {
        super(function + " of " + subject + " failed with errno " + errno);
        this.errno = errno;
    }

    public int errno() {
        return errno;
    }
}
