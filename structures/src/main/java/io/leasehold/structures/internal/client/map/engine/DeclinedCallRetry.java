package io.leasehold.structures.internal.client.map.engine;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.protocol.map.DeclineReason;
import io.leasehold.structures.internal.retry.RetryBudget;
import io.leasehold.structures.internal.retry.RetryDeadline;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Repeats a call of a managed map that the node declines, and removes the [DeclineReason] in between. It serves one operation.
final class DeclinedCallRetry {
    /// About as long as the node lets a request for memory wait for leases to end.
    private static final long MEMORY_WAIT_NANOS = 2_500_000_000L;

    private final MapEngine<?, ?> map;
    private final String operation;
    private @Nullable RetryDeadline deadline;
    private int declines;

    DeclinedCallRetry(MapEngine<?, ?> map, String operation) {
        this.map = map;
        this.operation = operation;
    }

    /// Returns the first result of `call` that is not `null`.
    <T> T until(Supplier<@Nullable T> call) {
        while (true) {
            T result = map.link().open() ? call.get() : null;
            if (result != null) {
                return result;
            }
            recover();
        }
    }

    private void recover() {
        MapContext<?, ?> context = map.context();
        if (deadline == null) {
            deadline = MapRoot.limitOf(context.options()).start(context.memory(), operation + " of '" + context.name() + "'");
        }
        map.link().afterDecline(declines++, deadline);
        DeclineReason obstacle = map.managedCalls().obstacle();
        if (obstacle == null) {
            return;
        }
        if (!obstacle.lacksMemory()) {
            settle(obstacle, new RetryBudget(deadline));
        } else if (deadline.elapsedNanos() > Math.min(MEMORY_WAIT_NANOS, deadline.timeoutNanos() / 2)) {
            throw CapacityException.of(deadline.what() + " had no effect, because its node is full or the principal is at its quota");
        }
    }

    private void settle(DeclineReason obstacle, RetryBudget budget) {
        try {
            if (obstacle.fullSubtable() != 0) {
                boolean _ = map.resizer().split(obstacle.hash(), obstacle.fullSubtable(), budget);
            } else {
                map.resizer().finish(obstacle.hash(), 0, budget);
            }
        } catch (OutcomeUnknownException _) {
            // The operation itself has not run, and the steps of a split can be repeated.
        }
    }
}
