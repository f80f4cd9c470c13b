package io.leasehold.benchmarks.worker;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import java.time.Duration;

/// A lease whose memory was freed, which its holder does not see, and another that lives: the node's device refuses an access under
/// the first, which breaks the queue pair, and then the session carries out one under the other.
public final class ForgottenLease implements AutoCloseable {
    /// Memory that the one that lives takes.
    public static final int BYTES = 64;
    private static final Duration TERM = Duration.ofSeconds(10);
    private static final String FREED = "forgotten";

    private final Lease forgotten;
    private final Lease other;

    /// @param memory [#BYTES] of it
    public ForgottenLease(Session session, RemoteAddress memory) {
        other = session.acquireWrite(memory, BYTES, TERM);
        other.write(0, new byte[Long.BYTES]);
        forgotten = session.acquireWrite(session.openOrCreate(FREED, BYTES).address(), BYTES, TERM);
        session.freeNamed(FREED);
    }

    /// Uses the forgotten lease.
    ///
    /// @return the nanoseconds until the other one had been used after that
    public long recover() {
        long start = System.nanoTime();
        try {
            forgotten.write(0, new byte[Long.BYTES]);
        } catch (AccessDeniedException | LeaseExpiredException e) {
            other.write(0, new byte[Long.BYTES]);
            return System.nanoTime() - start;
        }
        throw new IllegalStateException("freed memory was written");
    }

    @Override
    public void close() {
        forgotten.close();
        other.close();
    }
}
