package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.ClusterMember;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Placement;
import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.client.control.Holdings;
import io.leasehold.lease.internal.client.control.SessionTimer;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.RdmaDevice;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The nodes of a cluster that a session is connected to, each when it is needed, and until it has been idle there. A node that was started
/// anew is not connected to again, since whatever the session remembers of it is about its former run. Thread-safe.
public final class ClusterNodes implements SessionNodes {
    private static final int NODES_MAX = 1024;
    private static final int LOCKS = 64;

    private final Roster cluster;
    private final RdmaDevice device;
    private final boolean ownsDevice;
    private final SessionOptions options;
    private final Supplier<UUID> ids;
    private final AtomicReferenceArray<@Nullable SessionLife> lives = new AtomicReferenceArray<>(NODES_MAX);
    private final ReentrantLock[] connecting = new ReentrantLock[LOCKS];
    private final AtomicReferenceArray<@Nullable Failure> failures = new AtomicReferenceArray<>(NODES_MAX);
    private final AtomicInteger turn;
    private volatile @Nullable Future<?> idleChecks;
    private volatile @Nullable SessionCore first;
    private volatile boolean closed;

    /// What the session needs of a `Cluster`.
    public record Roster(Supplier<List<ClusterMember>> members, IntFunction<ClusterMember> member, Duration idleTimeout) {
    }

    /// That a node could not be connected to.
    ///
    /// @param address of the run of the node that was tried
    /// @param attempts how many have failed in a row
    /// @param nanos when the last one had
    /// @param retryNanos when another attempt is worth its time
    private record Failure(EndpointAddress address, int attempts, long nanos, long retryNanos, NodeUnavailableException cause) {
    }

    /// @param ownsDevice whether the device is closed with the session
    public ClusterNodes(Roster cluster, RdmaDevice device, boolean ownsDevice, SessionOptions options, Supplier<UUID> ids) {
        this.cluster = cluster;
        this.device = device;
        this.ownsDevice = ownsDevice;
        this.options = options;
        this.ids = ids;
        turn = new AtomicInteger(ids.get().hashCode() & 0xffff);
        for (int i = 0; i < LOCKS; i++) {
            connecting[i] = new ReentrantLock();
        }
    }

    /// Connects to one node, whichever answers first, and begins to check for idle sessions.
    public void connectAny() {
        long idleNanos = SystemClock.nanosOf(cluster.idleTimeout());
        if (idleNanos > 0) {
            idleChecks = SessionTimer.every(idleNanos / Holdings.QUIET_CHECKS, () -> connected().forEach(SessionLife::releaseIfIdle));
        }
        NodeUnavailableException failure = null;
        for (int number : order(Placement.anywhere())) {
            try {
                first = at(number);
                return;
            } catch (NodeUnavailableException e) {
                failure = failure == null ? e : failure;
            }
        }
        throw failure != null ? failure
                : NodeUnavailableException.of("the cluster has no memory node yet; start one, or await it with Cluster.await", null);
    }

    @Override
    public SessionCore at(int node) {
        return life(node).first().resumable().resumed();
    }

    /// The sessions at a node, of which this connects the first if there is none.
    SessionLife life(int node) {
        if (node < 0 || node >= NODES_MAX) {
            throw new IllegalArgumentException("node " + node + " is outside 0 to " + (NODES_MAX - 1));
        }
        SessionLife known = lives.get(node);
        return known != null ? known : connect(node);
    }

    private Stream<SessionLife> connected() {
        return IntStream.range(0, NODES_MAX).mapToObj(lives::get).filter(Objects::nonNull);
    }

    private SessionLife connect(int node) {
        ReentrantLock lock = connecting[node % LOCKS];
        long arrivedNanos = SystemClock.NANOS.getAsLong();
        lock.lock();
        try {
            SessionLife known = lives.get(node);
            if (known != null) {
                return known;
            }
            if (closed) {
                throw new IllegalStateException("session is closed; node " + node + " was not connected to");
            }
            ClusterMember member = cluster.member.apply(node);
            SessionCore core = connect(member, arrivedNanos);
            if (core.node() != node) {
                core.close();
                throw NodeUnavailableException.of("the node at " + member.address() + " says that it is node " + core.node()
                        + ", not " + node + "; start it with that number, or correct the list of nodes", null);
            }
            lives.set(node, core.life());
            return core.life();
        } finally {
            lock.unlock();
        }
    }

    /// Connects to a node, unless that was tried in vain while the caller waited for its turn, or lately and more than once: a silent
    /// node costs an attempt the whole time-out. So there is a pause after the second, as long as the attempt was, and operations that
    /// need the node meanwhile fail at once. Under the node's lock.
    private SessionCore connect(ClusterMember member, long arrivedNanos) {
        long start = SystemClock.NANOS.getAsLong();
        Failure last = failures.get(member.number());
        boolean isSame = last != null && last.address.equals(member.address());
        if (isSame && (last.nanos - arrivedNanos > 0 || last.retryNanos - start > 0)) {
            throw NodeUnavailableException.of("node " + member.number() + " was tried " + (start - last.nanos) / 1_000_000
                    + " ms ago, and is not tried again yet: " + last.cause.getMessage(), last.cause);
        }
        try {
            SessionCore core = new SessionLife(device, false, () -> cluster.member.apply(member.number()).address(), options, ids,
                    SessionLife.Kind.IDLING).first();
            failures.set(member.number(), null);
            return core;
        } catch (NodeUnavailableException e) {
            long now = SystemClock.NANOS.getAsLong();
            int attempts = isSame ? last.attempts + 1 : 1;
            failures.set(member.number(), new Failure(member.address(), attempts, now, attempts > 1 ? now + now - start : now, e));
            throw e;
        }
    }

    @Override
    public SessionCore only(String operation) {
        throw new IllegalStateException(operation + " is about one node, and the session is connected to a cluster: choose one with "
                + "Session.on(node)");
    }

    @Override
    public SessionCore any() {
        return Objects.requireNonNull(first);
    }

    @Override
    public List<Integer> order(Placement placement) {
        return order(placement, this::seemsWell);
    }

    List<Integer> order(Placement placement, IntPredicate seemsWell) {
        return switch (placement) {
            case Placement.On(int node) -> List.of(node);
            case Placement.HashedBy(String key) -> {
                List<Integer> all = numbers();
                yield all.isEmpty() ? all : Placement.order(key, all).subList(0, 1);
            }
            case Placement.Anywhere() -> inTurn(seemsWell);
        };
    }

    /// Those that seem well first, in turn; then the others.
    private List<Integer> inTurn(IntPredicate seemsWell) {
        List<Integer> well = new ArrayList<>();
        List<Integer> rest = new ArrayList<>();
        for (ClusterMember member : cluster.members.get()) {
            (seemsWell.test(member.number()) ? well : rest).add(member.number());
        }
        if (!well.isEmpty()) {
            Collections.rotate(well, -Math.floorMod(turn.getAndIncrement(), well.size()));
        }
        well.addAll(rest);
        return well;
    }

    /// @param session chooses among the sessions at the node
    boolean seemsWell(int node, Function<SessionLife, ResumableSession> session) {
        SessionLife known = lives.get(node);
        return known == null ? !cluster.member.apply(node).isSuspect() : seemsWell(node, session.apply(known));
    }

    /// An idle session hears nothing from its node, so the registry's hint counts again.
    boolean seemsWell(int node, ResumableSession session) {
        return session.current().state().isIdle() ? !cluster.member.apply(node).isSuspect() : session.isOpen();
    }

    @Override
    public boolean seemsWell(int node) {
        return seemsWell(node, known -> known.first().resumable());
    }

    @Override
    public SessionNodes successor(long timeoutNanos) {
        if (closed) {
            throw new IllegalStateException("session is closed; it has no successor");
        }
        return new ClusterSuccessor(this);
    }

    @Override
    public List<Integer> numbers() {
        return cluster.members.get().stream().map(ClusterMember::number).toList();
    }

    @Override
    public void close() {
        closed = true;
        Future<?> checks = idleChecks;
        if (checks != null) {
            checks.cancel(false);
        }
        for (int i = 0; i < LOCKS; i++) {
            // Whoever is connecting finishes first, and nobody begins.
            connecting[i].lock();
            connecting[i].unlock();
        }
        connected().forEach(SessionLife::close);
        if (ownsDevice) {
            device.close();
        }
    }
}
