package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.Placement;
import io.leasehold.lease.internal.names.Roster;
import io.leasehold.lease.internal.protocol.ControlMessage.Standing;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The successor of a cluster's session. It takes the session that is open at a node when it first needs that node, and then keeps it,
/// so what it remembers of a node belongs to one session there. Thread-safe.
final class ClusterSuccessor implements SessionNodes {
    private final ClusterNodes origin;
    private final Map<Integer, ResumableSession> sessions = new ConcurrentHashMap<>();

    ClusterSuccessor(ClusterNodes origin) {
        this.origin = origin;
    }

    @Override
    public SessionCore at(int node) {
        ResumableSession known = sessions.get(node);
        if (known == null) {
            ResumableSession open = origin.life(node).awaitOpen(0).resumable();
            known = Objects.requireNonNullElse(sessions.putIfAbsent(node, open), open);
        }
        return known.resumed();
    }

    @Override
    public @Nullable ResumableSession known(int node) {
        return origin.known(node) == null ? null : sessions.get(node);
    }

    @Override
    public SessionLife nearest(int node) {
        return origin.nearest(node);
    }

    @Override
    public SessionCore only(String operation) {
        return origin.only(operation);
    }

    @Override
    public SessionCore any() {
        return origin.any();
    }

    @Override
    public List<Integer> order(Placement placement) {
        return origin.order(placement, this::seemsWell);
    }

    @Override
    public boolean seemsWell(int node) {
        ResumableSession known = sessions.get(node);
        return known != null ? origin.seemsWell(node, known) : origin.seemsWell(node, SessionLife::latest);
    }

    @Override
    public List<Integer> numbers() {
        return origin.numbers();
    }

    @Override
    public Roster roster() {
        return origin.roster();
    }

    @Override
    public boolean learnFrom(SessionCore core, Standing stated) {
        return origin.learnFrom(core, stated);
    }

    @Override
    public SessionNodes successor(long timeoutNanos) {
        return origin.successor(timeoutNanos);
    }

    @Override
    public boolean isClosed() {
        return origin.isClosed();
    }

    /// The program's own session closes its successors.
    @Override
    public void close() {
    }
}
