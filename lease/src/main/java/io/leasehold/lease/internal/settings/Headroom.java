package io.leasehold.lease.internal.settings;

import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.rdma.internal.shared.ProcessLimits;
import io.leasehold.rdma.internal.shared.ProcessLimits.Room;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reserves the file descriptors and threads that a node needs for its disk, the other members and its existing sessions, so that new
/// clients cannot use them up. Thread-safe.
public final class Headroom {
    /// A session over TCP has so many connections, and each of those a thread.
    private static final int PER_SESSION = 6;
    private static final int KEPT_FROM_SESSIONS = 160;
    private static final int KEPT_FROM_CONNECTIONS = 112;

    private final ProcessLimits limits;

    public Headroom(ProcessLimits limits) {
        this.limits = limits;
    }

    /// Why the node refuses a new session now; `null` if it does not.
    public @Nullable String refusalOfSession() {
        return refusal(Headroom::keptFromSessions);
    }

    /// The same for another connection of a session that it has.
    public @Nullable String refusalOfConnection() {
        return refusal(room -> Math.min(KEPT_FROM_CONNECTIONS, room.limit() / 5));
    }

    private static long keptFromSessions(Room room) {
        return Math.min(KEPT_FROM_SESSIONS, room.limit() / 4);
    }

    private @Nullable String refusal(ToLongFunction<Room> kept) {
        Room descriptors = limits.descriptors();
        if (descriptors.spare() < kept.applyAsLong(descriptors)) {
            return "the node takes no more clients, since it is near its limit of " + descriptors.limit()
                    + " file descriptors; raise that by ulimit -n or LimitNOFILE";
        }
        Room threads = limits.threads();
        return threads.spare() >= kept.applyAsLong(threads) ? null : "the node takes no more clients, since it is near its limit of "
                + threads.limit() + " threads; raise that by ulimit -u, TasksMax or the container's limit of processes";
    }

    /// How near the node is to refusing sessions.
    public List<LimitUsage> limits() {
        return List.of(usage(Limit.DESCRIPTORS, limits.descriptors()), usage(Limit.THREADS, limits.threads()));
    }

    private static LimitUsage usage(Limit limit, Room room) {
        return new LimitUsage(limit, room.limit() - room.spare(), room.limit() - keptFromSessions(room));
    }

    /// A sentence for each limit that does not allow so many sessions.
    public List<String> warnings(int sessions) {
        return Stream.of(warning(limits.descriptors(), "file descriptors", sessions), warning(limits.threads(), "threads", sessions))
                .flatMap(Optional::stream).toList();
    }

    private static Optional<String> warning(Room room, String what, int sessions) {
        long fitting = Math.max(0, room.spare() - keptFromSessions(room)) / PER_SESSION;
        return fitting >= sessions ? Optional.empty() : Optional.of("its limit of " + room.limit() + " " + what + " allows about "
                + fitting + " sessions, and --max-sessions " + sessions + " needs a limit of "
                + (room.limit() - room.spare() + KEPT_FROM_SESSIONS + (long) PER_SESSION * sessions));
    }
}
