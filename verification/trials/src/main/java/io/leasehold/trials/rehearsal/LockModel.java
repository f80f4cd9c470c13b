package io.leasehold.trials.rehearsal;

import com.google.common.collect.Comparators;
import com.google.common.collect.EvictingQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.function.Function;
import java.util.stream.Stream;

/// Judges the holders of a lock, their tokens, and the order of its waiters. Thread-safe.
final class LockModel {
    private static final int TURNS_MAX = 1000;
    /// No caller can see when a waiter has reached the line, so a wrong order counts only if it comes with each of these gaps.
    private static final List<Duration> GAPS = Stream.of(50, 200, 800, 3200).map(Duration::ofMillis).toList();

    private final Queue<Turn> turns = EvictingQueue.create(TURNS_MAX);

    /// One hold. Its holder may have lost it at any time, unless it has released it without a complaint.
    static final class Turn {
        private final long token;
        private final long begin;
        /// Until when it has surely held the lock.
        private long end = Long.MIN_VALUE;

        private Turn(long token, long begin) {
            this.token = token;
            this.begin = begin;
        }
    }

    /// Notes a call from `asked` that has returned with the lock at `begin`.
    synchronized Turn begin(long token, long asked, long begin) {
        Turn turn = new Turn(token, begin);
        for (Turn other : turns) {
            if (other.token == token || (other.token > token && other.begin < asked)) {
                throw new AssertionError("the lock has given token " + token + " after " + other.token);
            }
        }
        turns.add(turn);
        return turn;
    }

    /// Notes a release from `end` that has reported no loss.
    synchronized void end(Turn turn, long end) {
        turn.end = end;
        for (Turn other : turns) {
            if ((other.token > turn.token && other.begin < end) || (other.token < turn.token && other.end > turn.begin)) {
                throw new AssertionError("the lock has two holders, with the tokens " + turn.token + " and " + other.token);
            }
        }
    }

    /// Fails unless waiters are served in the order of their arrival.
    ///
    /// @param lineUp has waiters arrive at a held lock with a gap between them, and returns their tokens in that order
    static void checkOrder(Function<Duration, List<Long>> lineUp) {
        List<List<Long>> seen = new ArrayList<>();
        for (Duration gap : GAPS) {
            seen.add(lineUp.apply(gap));
            if (Comparators.isInStrictOrder(seen.getLast(), Comparator.naturalOrder())) {
                return;
            }
        }
        throw new AssertionError("waiters were served out of order, with gaps of " + GAPS + " and the tokens " + seen);
    }
}
