package io.leasehold.trials;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.trials.driver.TrialProcess;
import java.time.Duration;

/// A session with the structures of one bout.
///
/// @param fifo hands each element out once, in order
/// @param jobs hands an element out again if who received it falls silent
record Tools(Session session, RemoteHashMap<Long, Long> map, RemoteQueue<Long> fifo, RemoteQueue<Long> jobs) implements AutoCloseable {
    /// How long a job may be silent; longer than a session lives without a sign of life.
    static final Duration VISIBILITY = Duration.ofMillis(1_500);
    // Small, so that seconds bring splits and ends of segments.
    private static final MapOptions MAP = MapOptions.defaults().withGroupsPerSubtable(2);
    private static final QueueOptions FIFO = QueueOptions.unbounded().withSlotsPerSegment(16);

    /// Opens them, or makes them if they are not there.
    static Tools open(String node, Link link, int bout) {
        Session session = Session.connect(node, SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link)));
        try {
            Leasehold client = Leasehold.on(session);
            AccessPath path = TrialProcess.accessPath();
            return new Tools(session, client.map("map " + bout, Codec.LONG, Codec.LONG).options(MAP).path(path).open(),
                    client.queue("fifo " + bout, Codec.LONG).options(FIFO).path(path).open(),
                    client.queue("jobs " + bout, Codec.LONG).options(FIFO.acknowledged(VISIBILITY)).path(path).open());
        } catch (RuntimeException e) {
            session.close();
            throw e;
        }
    }

    /// Whether the session can still be used.
    boolean work() {
        try {
            session.report();
            return true;
        } catch (LeaseException | IllegalStateException _) {
            return false;
        }
    }

    /// Gives their memory back when nobody has them open any more.
    static void destroy(String node, int bout) {
        try (Session session = Session.connect(node, SessionOptions.defaults())) {
            RemoteHashMap.destroy(session, "map " + bout);
            RemoteQueue.destroy(session, "fifo " + bout);
            RemoteQueue.destroy(session, "jobs " + bout);
        }
    }

    @Override
    public void close() {
        jobs.close();
        fifo.close();
        map.close();
        session.close();
    }
}
