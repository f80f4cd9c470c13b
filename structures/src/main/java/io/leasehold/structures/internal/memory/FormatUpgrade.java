package io.leasehold.structures.internal.memory;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.retry.RetryBudget;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.util.function.BooleanSupplier;

/// Moves a structure to its next format when it first needs that. Until then 0.1.0 clients can open it. Thread-safe.
public final class FormatUpgrade {
    /// Completes a message that names what needed the upgrade.
    public static final String OBSTACLE = "while the node or a client of the structure is of version 0.1.0; upgrade that first";
    /// The longest value or element in a format of 0.1.0.
    public static final int RELEASED_VALUE_BYTES_MAX = 1 << 20;

    private final long from;
    private final long to;
    private final TimeLimit timeout;
    private volatile boolean isDone;

    /// @param from the root's first word in the format of 0.1.0
    public FormatUpgrade(long from, long to, TimeLimit timeout) {
        this.from = from;
        this.to = to;
        this.timeout = timeout;
    }

    /// Comes before a value or element is stored.
    ///
    /// @throws IllegalArgumentException if its length needs the next format, and that must wait
    public void requireFor(Memory memory, int valueBytes) {
        requireFor(memory, valueBytes, () -> false);
    }

    /// The same for a handle that calls.
    ///
    /// @param swapsByCall has the node change the first word, and returns whether it has
    public void requireFor(Memory memory, int valueBytes, BooleanSupplier swapsByCall) {
        if (valueBytes > RELEASED_VALUE_BYTES_MAX && !tryUpgrade(memory, swapsByCall)) {
            throw new IllegalArgumentException(valueBytes + " bytes are more than the limit of " + RELEASED_VALUE_BYTES_MAX + " "
                    + OBSTACLE);
        }
    }

    /// Returns whether the next format may be used.
    public boolean tryUpgrade(Memory memory) {
        return tryUpgrade(memory, () -> false);
    }

    private boolean tryUpgrade(Memory memory, BooleanSupplier swapsByCall) {
        if (!isDone && !memory.hasReleasedUsers()) {
            if (!swapsByCall.getAsBoolean()) {
                swap(memory);
            }
            // A client that opened the structure just before the swap has leased its root, so the node knows of it.
            isDone |= !memory.hasReleasedUsers();
        }
        return isDone;
    }

    private void swap(Memory memory) {
        RetryBudget budget = timeout.budget(memory, "upgrading the format");
        try (Access access = memory.access()) {
            while (true) {
                try {
                    access.compareAndSwap(memory.root(), from, to);
                    access.execute();
                    return;
                } catch (StaleAccess | OutcomeUnknownException e) {
                    budget.retry("swap", e);
                    access.restart();
                }
            }
        }
    }
}
