package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.report.Measured;
import io.leasehold.lease.Lease;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/// Breaks the session's queue pair by an access that the node's device refuses, and measures from the refused request to the first
/// that is carried out again; or connects a session anew, up to the same request.
///
/// @param isReconnecting whether to connect anew
public record RunRecovery(String node, Link link, boolean isReconnecting, long nanos) implements Task<Measured> {
    private static final int BYTES = 64;
    private static final Duration TERM = Duration.ofSeconds(10);
    /// After each recovery, in which a new spare is connected.
    private static final int PAUSE_MILLIS = 3;

    @Override
    public Measured perform(Workbench workbench) throws Exception {
        Histogram latencies = new Histogram(3);
        long start = System.nanoTime();
        if (isReconnecting) {
            do {
                latencies.recordValue(reconnect());
            } while (System.nanoTime() - start < nanos);
        } else {
            try (Session session = connect()) {
                RemoteAddress memory = session.allocate(ForgottenLease.BYTES);
                do {
                    latencies.recordValue(recover(session, memory));
                    TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
                } while (System.nanoTime() - start < nanos);
            }
        }
        return new Measured(latencies.getTotalCount(), System.nanoTime() - start, latencies);
    }

    private Session connect() {
        return Session.connect(node, SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link)));
    }

    private long reconnect() {
        long start = System.nanoTime();
        try (Session session = connect(); Lease lease = session.acquireWrite(session.allocate(BYTES), BYTES, TERM)) {
            lease.write(0, new byte[Long.BYTES]);
            return System.nanoTime() - start;
        }
    }

    private static long recover(Session session, RemoteAddress memory) {
        try (ForgottenLease lease = new ForgottenLease(session, memory)) {
            return lease.recover();
        }
    }
}
