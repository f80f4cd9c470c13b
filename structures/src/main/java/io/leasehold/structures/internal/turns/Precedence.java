package io.leasehold.structures.internal.turns;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Decides from the outcomes of conditional writes who gets a turn at a key. Thread-safe.
///
/// A conditional write loses if the key has changed since its caller read it. A caller that is farther away than its rivals, or has a
/// slower function, would thus lose for ever. So the caller that has been losing longest gets a turn, which lasts as long as it has
/// been losing, or until it wins. The key then stays open to all for as long as the turn has lasted.
public final class Precedence {
    /// A caller whose attempts are farther apart gains nothing from a turn, and gets none.
    public static final long TURN_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);
    /// What a node tells a writer that has to try again after a turn. A client tells it from a suspension by this text.
    public static final String REFUSAL = "a slower client has its turn";
    /// Callers of like speed win by chance before they reach these two.
    static final int LOSSES = 4;
    static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    /// Further losers are noted when these have won or left. It also bounds the turns.
    static final int LOSERS_MAX = 32;

    private final LongSupplier clock;
    // Guarded by this. The eldest loser comes first, and a turn stays until the key's open time is over.
    private final List<Loser> losers = new ArrayList<>();
    private final List<Turn> turns = new ArrayList<>();
    // These spare uncontended writes the lock and the clock.
    private volatile boolean hasLosers;
    private volatile boolean hasTurns;

    private static final class Loser {
        final long key;
        final long caller;
        final long firstNanos;
        long lastNanos;
        long expectation;
        int losses;

        Loser(long key, long caller, long firstNanos) {
            this.key = key;
            this.caller = caller;
            this.firstNanos = firstNanos;
        }

        boolean isDue() {
            return losses >= LOSSES && lastNanos - firstNanos >= PATIENCE_NANOS;
        }
    }

    /// The time in which only one caller should write a key.
    public final class Turn {
        private final long key;
        private final long caller;
        private final long startNanos;
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private volatile long endNanos;

        private Turn(Loser loser, long lengthNanos) {
            key = loser.key;
            caller = loser.caller;
            startNanos = loser.lastNanos;
            endNanos = startNanos + lengthNanos;
        }

        /// 0 if it is over.
        public long remainingNanos() {
            return Math.max(0, endNanos - clock.getAsLong());
        }

        /// Completes when the caller wins, so what depends on it must not block. Whoever waits for it has to time the turn.
        public CompletableFuture<Void> ended() {
            return ended;
        }
    }

    public Precedence(LongSupplier clock) {
        this.clock = clock;
    }

    /// Whether [#turnAgainst] may find any.
    boolean hasTurns() {
        return hasTurns;
    }

    /// Whether a win would change nothing.
    boolean isIdle() {
        return !hasLosers && !hasTurns;
    }

    /// Returns the turn for which a write of `caller` has to wait, if there is one.
    @Nullable Turn turnAgainst(long key, long caller) {
        if (!hasTurns) {
            return null;
        }
        synchronized (this) {
            forgetPast(clock.getAsLong());
            Turn turn = turnAt(key);
            return turn != null && turn.caller != caller && turn.remainingNanos() > 0 ? turn : null;
        }
    }

    /// Notes that a write has not found what it expected, and returns the turn that begins with that, if any.
    ///
    /// @param expectation stands for the expected value. A caller that repeats one polls for it, and must not hold up who writes it.
    synchronized @Nullable Turn noteLoss(long key, long caller, long expectation) {
        long nowNanos = clock.getAsLong();
        forgetPast(nowNanos);
        Loser loser = loserOf(key, caller);
        if (loser == null && losers.size() < LOSERS_MAX) {
            loser = new Loser(key, caller, nowNanos);
            losers.add(loser);
            hasLosers = true;
        } else if (loser == null || loser.expectation == expectation) {
            return null;
        }
        loser.expectation = expectation;
        loser.lastNanos = nowNanos;
        loser.losses++;
        return isNext(loser) && turnAt(key) == null && turns.size() < LOSERS_MAX ? grant(loser) : null;
    }

    private boolean isNext(Loser loser) {
        return loser.isDue() && losers.stream().limit(losers.indexOf(loser)).noneMatch(elder -> elder.key == loser.key && elder.isDue());
    }

    private Turn grant(Loser loser) {
        long lengthNanos = Math.min(loser.lastNanos - loser.firstNanos, TURN_NANOS_MAX);
        if (lengthNanos == TURN_NANOS_MAX) {
            // If even this turn does not help it, the next is another's.
            losers.remove(loser);
        }
        Turn turn = new Turn(loser, lengthNanos);
        turns.add(turn);
        hasTurns = true;
        return turn;
    }

    /// Notes that a write has found what it expected.
    void noteWin(long key, long caller) {
        if (isIdle()) {
            return;
        }
        Turn turn;
        synchronized (this) {
            long nowNanos = clock.getAsLong();
            losers.remove(loserOf(key, caller));
            forgetPast(nowNanos);
            turn = turnAt(key);
            if (turn == null || turn.caller != caller || turn.endNanos - nowNanos <= 0) {
                return;
            }
            turn.endNanos = nowNanos;
        }
        turn.ended.complete(null);
    }

    private void forgetPast(long nowNanos) {
        losers.removeIf(loser -> nowNanos - loser.lastNanos > TURN_NANOS_MAX);
        turns.removeIf(turn -> nowNanos - turn.endNanos > turn.endNanos - turn.startNanos);
        hasLosers = !losers.isEmpty();
        hasTurns = !turns.isEmpty();
    }

    private @Nullable Loser loserOf(long key, long caller) {
        for (Loser loser : losers) {
            if (loser.key == key && loser.caller == caller) {
                return loser;
            }
        }
        return null;
    }

    private @Nullable Turn turnAt(long key) {
        for (Turn turn : turns) {
            if (turn.key == key) {
                return turn;
            }
        }
        return null;
    }
}
