package io.leasehold.lease;

import io.leasehold.lease.internal.settings.BoundMeters;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.function.ToLongFunction;

/// The numbers of [SessionCounts] as meters of Micrometer, which has to be on the path of whoever uses this class.
///
/// Meters are named `leasehold.session.*` and have the tag `session`, a name that the caller chooses, since a program may have
/// several, and the tag `node`, the node's number. Binding replaces the meters of an earlier session with the same tags.
/// Reading them asks no node. Thread-safe.
@SuppressWarnings("exports") // Optional: who does not use this class need not have it.
public final class SessionMetrics implements MeterBinder, AutoCloseable {
    private static final String PREFIX = "leasehold.session.";

    private final Session session;
    private final Tags tags;
    private final BoundMeters meters = new BoundMeters();

    /// The numbers of `session`, which is of one node: [Session#on] gives those of a cluster.
    ///
    /// @param name tells the session from others of the program
    /// @throws IllegalArgumentException if the session is connected to a cluster
    public SessionMetrics(Session session, String name) {
        if (session.isOfCluster()) {
            throw new IllegalArgumentException("the session '" + name + "' is connected to a cluster; bind "
                    + "new SessionMetrics(session.on(node), name) for each of session.nodes()");
        }
        this.session = session;
        tags = Tags.of("session", name, "node", String.valueOf(session.nodes().getFirst()));
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        meters.gauge(registry, PREFIX + "leases", tags, "leases", "leases that the session holds", () -> session.counts().leases());
        meters.gauge(registry, PREFIX + "clock.uncertainty", tags, "seconds",
                "how far the node's clock may be from what the session takes it for", () -> session.clockUncertainty().toNanos() / 1e9);
        counter(registry, "grants", "leases granted", counts -> counts.grants());
        counter(registry, "refusals", "requests for leases that failed", counts -> counts.refusals());
        counter(registry, "extensions", "deadlines moved", counts -> counts.extensions());
        counter(registry, "recoveries", "data queue pairs that broke and were replaced", counts -> counts.recoveries());
        counter(registry, "replays", "operations posted again after that", counts -> counts.replays());
        counter(registry, "reconnections", "control connections that were replaced", counts -> counts.reconnections());
    }

    /// Removes the meters from every registry, which holds the session until then. Closing twice is harmless.
    @Override
    public void close() {
        meters.removeAll();
    }

    private void counter(MeterRegistry registry, String name, String description, ToLongFunction<SessionCounts> number) {
        meters.counter(registry, PREFIX + name, tags, description, () -> number.applyAsLong(session.counts()));
    }
}
