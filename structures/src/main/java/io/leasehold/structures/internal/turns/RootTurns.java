package io.leasehold.structures.internal.turns;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Shares the turns of one [Precedence] with the others of a structure, through a word of its root. The resident engine has one, and so has
/// each handle that works one-sidedly. Thread-safe.
///
/// ```
/// word   the lower half of the key's hash:32 | the clock's microseconds:31 | 1:1        0 without a turn
/// ```
/// Whoever has set the word clears it. So does anybody who has seen it for longer than a turn can last.
public final class RootTurns {
    private final Word root;
    private final LongSupplier clock;
    private final Precedence precedence;
    /// The turn that the word stands for, while it does.
    private volatile Precedence.@Nullable Turn published;
    private volatile long ownWord;
    private volatile Sighting sighting = new Sighting(0, 0);

    /// Reaches the word.
    public interface Word {
        /// Returns whether the word was `expected`, and is `desired` now.
        boolean compareAndSet(long expected, long desired);
    }

    /// When another's word was first seen.
    private record Sighting(long word, long nanos) {
    }

    public RootTurns(Word root, LongSupplier clock) {
        this.root = root;
        this.clock = clock;
        precedence = new Precedence(clock);
    }

    /// Whether it is another's turn at `key`.
    ///
    /// @param word as it is now
    public boolean mustWait(long key, long caller, long word) {
        withdrawIfOver();
        if (precedence.turnAgainst(key, caller) != null) {
            return true;
        }
        if (word == 0 || word == ownWord) {
            return false;
        }
        long nowNanos = clock.getAsLong();
        Sighting first = sighting;
        if (first.word != word) {
            sighting = new Sighting(word, nowNanos);
        } else if (nowNanos - first.nanos > Precedence.TURN_NANOS_MAX) {
            root.compareAndSet(word, 0);
            return false;
        }
        return (int) (word >>> Integer.SIZE) == (int) key;
    }

    /// See [Precedence#noteLoss].
    public void noteLoss(long key, long caller, long expectation) {
        withdrawIfOver();
        Precedence.Turn turn = precedence.noteLoss(key, caller, expectation);
        if (turn != null) {
            long word = key << Integer.SIZE | Integer.toUnsignedLong((int) (clock.getAsLong() / 1000) << 1 | 1);
            if (root.compareAndSet(0, word)) {
                ownWord = word;
                published = turn;
            }
        }
    }

    /// Notes that a write has found what it expected.
    public void noteWin(long key, long caller) {
        precedence.noteWin(key, caller);
        withdrawIfOver();
    }

    private void withdrawIfOver() {
        Precedence.Turn turn = published;
        if (turn != null && turn.remainingNanos() == 0) {
            published = null;
            root.compareAndSet(ownWord, 0);
        }
    }
}
