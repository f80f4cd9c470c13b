package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.internal.shared.Pace;
import io.leasehold.rdma.internal.stream.Penalty;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;

/// Keeps the [Penalty] of each peer of a port. Only offenders take any memory. Thread-safe.
final class Penalties {
    /// The dearest offence ends a connection, which costs about half a millisecond. An offender thus gets a twentieth of a core.
    static final long OFFENCE_NANOS = 10_000_000;
    /// A program may make a mistake in each of a full window of requests without waiting.
    static final int FREE_OFFENCES = 64;
    /// Well below the timeouts of requests and the terms of leases, so that an offender is only slow.
    static final long WAIT_MAX_NANOS = 100_000_000;
    static final int OFFENDERS_MAX = 1024;
    /// A delayed connection keeps its place in the lobby, most of which must remain for others.
    static final int DELAYED_MAX = 32;

    private final LongSupplier clock;
    private final ObjLongConsumer<Runnable> timer;
    private final Semaphore delayed = new Semaphore(DELAYED_MAX);
    /// The latest offender comes last. Guarded by this.
    private final SequencedMap<Peer, Pace> offenders = new LinkedHashMap<>();

    /// The device id tells apart the processes of one host and principal. The id is not authenticated, so host and principal keep a
    /// stranger from running up the penalty of a device whose id it has learnt.
    record Peer(InetAddress host, String principal, long device) {
    }

    /// @param timer runs a task after so many nanoseconds
    Penalties(LongSupplier clock, ObjLongConsumer<Runnable> timer) {
        this.clock = clock;
        this.timer = timer;
    }

    Penalty of(Peer peer) {
        return new Penalty() {
            @Override
            public boolean charge() {
                return addOffence(peer);
            }

            @Override
            public void whenServed(Runnable task) {
                timer.accept(task, waitNanos(peer));
            }
        };
    }

    /// Runs `connect` at once, or when the peer has waited. Returns false, and never runs it, if too many connections wait.
    boolean tryAdmit(Peer peer, Runnable connect) {
        long waitNanos = waitNanos(peer);
        if (waitNanos == 0) {
            connect.run();
            return true;
        }
        if (!delayed.tryAcquire()) {
            return false;
        }
        timer.accept(() -> {
            delayed.release();
            connect.run();
        }, waitNanos);
        return true;
    }

    private synchronized boolean addOffence(Peer peer) {
        long nowNanos = clock.getAsLong();
        Pace pace = offenders.computeIfAbsent(peer, _ -> new Pace(OFFENCE_NANOS, FREE_OFFENCES, nowNanos));
        offenders.putLast(peer, pace);
        if (offenders.size() > OFFENDERS_MAX) {
            offenders.pollFirstEntry();
        }
        return pace.next(nowNanos, WAIT_MAX_NANOS) > 0;
    }

    private synchronized long waitNanos(Peer peer) {
        // The first hash of a record takes milliseconds, which a node's first client should not wait for.
        Pace pace = offenders.isEmpty() ? null : offenders.get(peer);
        return pace == null ? 0 : pace.waitNanos(clock.getAsLong());
    }
}
