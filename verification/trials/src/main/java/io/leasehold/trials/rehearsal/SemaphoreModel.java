package io.leasehold.trials.rehearsal;

import com.google.common.collect.EvictingQueue;
import java.util.List;
import java.util.Queue;

/// Judges the holders of a semaphore, and their tokens. Thread-safe.
final class SemaphoreModel {
    private static final int TURNS_MAX = 1000;

    private final int permits;
    private final Queue<Turn> turns = EvictingQueue.create(TURNS_MAX);

    /// A permit that was asked for at `asked`, and surely held from `begin` to `end`.
    record Turn(long token, long asked, long begin, long end) {
    }

    SemaphoreModel(int permits) {
        this.permits = permits;
    }

    synchronized void note(Turn turn) {
        for (Turn other : turns) {
            if (other.token == turn.token || (other.token > turn.token ? other.begin < turn.asked : turn.begin < other.asked)) {
                throw new AssertionError("the semaphore's tokens do not grow: " + turn + " and " + other);
            }
        }
        turns.add(turn);
        List<Turn> beside = turns.stream().filter(other -> other.begin <= turn.end && other.end >= turn.begin).toList();
        for (Turn one : beside) {
            List<Turn> holders = beside.stream().filter(other -> other.begin <= one.begin && one.begin < other.end).toList();
            if (holders.size() > permits) {
                throw new AssertionError("a semaphore of " + permits + " permits has the holders " + holders);
            }
        }
    }
}
