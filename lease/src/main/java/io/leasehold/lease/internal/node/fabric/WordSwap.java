package io.leasehold.lease.internal.node.fabric;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// One compare-and-swap of a lease word at a time, which a [Swapper] carries out.
public final class WordSwap {
    private @Nullable WordRow row;
    private int word;
    private long expected;
    private long desired;
    private long observed;

    /// Chooses the word, or none.
    public void select(@Nullable WordRow newRow, int newWord) {
        row = newRow;
        word = newWord;
    }

    WordRow row() {
        return Objects.requireNonNull(row);
    }

    int word() {
        return word;
    }

    public void aim(long newExpected, long newDesired) {
        expected = newExpected;
        desired = newDesired;
        observed = ~newExpected;
    }

    long expected() {
        return expected;
    }

    public long desired() {
        return desired;
    }

    /// What the word held before.
    public long observed() {
        return observed;
    }

    void observed(long value) {
        observed = value;
    }

    /// Whether the word holds what was desired. It may have before: a swap that is repeated because its first try was in doubt
    /// finds its own work.
    public boolean isDone() {
        return observed == expected || observed == desired;
    }
}
