package io.leasehold.lease.internal.node.holds;

import io.leasehold.lease.internal.names.LockCells;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;

/// Keeps the tokens of locks that have no memory. Not thread-safe.
///
/// One floor stands for all of them, so tokens grow whatever the clients' clocks say. A token that lies ahead of the node's wall clock
/// stays with its name, or one client could push the tokens of all locks into the future.
final class HoldTokens {
    /// While so many are ahead, the node goes by its own clock.
    private static final int AHEAD_MAX = 1024;

    private final InstantSource wallClock;
    private final Map<String, Long> ahead = new HashMap<>();
    private long earliestAhead = Long.MAX_VALUE;
    private long floor;

    HoldTokens(InstantSource wallClock) {
        this.wallClock = wallClock;
    }

    long last(String name) {
        return Math.max(floor, ahead.getOrDefault(name, 0L));
    }

    /// @param stored the greatest token in the lock's memory, or 0
    long next(String name, long stored, long clientMicros) {
        long nodeMicros = nodeMicros();
        long last = Math.max(stored, last(name));
        boolean hasRoom = ahead.containsKey(name) || makeRoom(nodeMicros);
        long token = LockCells.nextToken(last, hasRoom ? clientMicros : Math.min(clientMicros, nodeMicros), () -> nodeMicros);
        if (token <= Math.max(nodeMicros, floor + 1)) {
            floor = token;
            ahead.remove(name);
        } else if (hasRoom) {
            ahead.put(name, token);
            earliestAhead = Math.min(earliestAhead, token);
        }
        return token;
    }

    private boolean makeRoom(long nodeMicros) {
        if (ahead.size() == AHEAD_MAX && earliestAhead <= nodeMicros) {
            floor = ahead.values().stream().filter(token -> token <= nodeMicros).reduce(floor, Math::max);
            ahead.values().removeIf(token -> token <= floor);
            earliestAhead = ahead.values().stream().reduce(Long.MAX_VALUE, Math::min);
        }
        return ahead.size() < AHEAD_MAX;
    }

    /// Takes over the token of memory that is freed, unless that is from the future.
    void inherit(long token) {
        if (token / 1000 <= wallClock.millis()) {
            floor = Math.max(floor, token);
        }
    }

    long nodeMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, wallClock.instant());
    }
}
