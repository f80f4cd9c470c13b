package io.leasehold.structures.internal.client.map.async;

import com.google.common.collect.Lists;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.NearCache;
import io.leasehold.structures.internal.client.async.AcceptedWork;
import io.leasehold.structures.internal.client.async.AsyncOperation;
import io.leasehold.structures.internal.client.async.Completions;
import io.leasehold.structures.internal.client.map.async.KeyTurn.OfChange;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.KeyFold;
import io.leasehold.structures.internal.client.map.onesided.MapDriver;
import io.leasehold.structures.internal.client.map.store.MapStore;
import io.leasehold.structures.internal.retry.RetryDeadline;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The asynchronous changes that leave together, and how each of them ends. It has one step for each key. Not thread-safe.
final class ChangeBatch<K, V> {
    /// Bounds the reads that are folded into one step, since each gets its own copy of the value at the same time.
    private static final int FOLDED_READS_MAX = 64;

    private final AcceptedWork work;
    private final boolean hasEvents;
    private final List<Step> steps;
    private int operations;
    private long bytes;
    private boolean reads;

    /// The first operations of a line.
    private final class Step implements Runnable {
        final KeyLine<K, V> line;
        /// Those that have begun. Most steps have one.
        List<OfChange<K, V, ?>> turns;
        @Nullable KeyFold<V> fold;
        /// The failure of a write that may have taken effect.
        @Nullable Throwable doubt;

        Step(KeyLine<K, V> line, OfChange<K, V, ?> first) {
            this.line = line;
            turns = List.of(first);
        }

        Change<V> change() {
            return fold != null ? fold.step() : turns.getFirst().change();
        }

        /// Delivers a long value ahead of the batch, so that those of all its steps are not on the heap at once.
        @Override
        public void run() {
            conclude();
            Completions completions = new Completions(work, turns.size());
            synchronized (work) {
                end(completions);
            }
            completions.start();
        }

        void end(Completions completions) {
            for (int i = 0; i < turns.size(); i++) {
                AsyncOperation<?> operation = turns.get(i).operation();
                doubt = operation.isInDoubt() ? operation.failure() : doubt;
                work.end(operation, true, completions);
            }
            turns = List.of();
            fold = null;
        }

        void conclude() {
            if (fold != null) {
                try {
                    fold.conclude((failure, index) -> turns.get(index).operation().fail(failure));
                } catch (Error e) {
                    turns.stream().filter(turn -> !turn.change().isDone())
                            .forEach(turn -> turn.operation().fail(turn.change().writes() ? Change.withoutPrevious(e) : e));
                }
            }
            for (int i = 0; i < turns.size(); i++) {
                if (!turns.get(i).operation().hasOutcome()) {
                    turns.get(i).succeed();
                }
            }
        }
    }

    ChangeBatch(AcceptedWork work, boolean hasEvents, int expected) {
        steps = new ArrayList<>(expected);
        this.work = work;
        this.hasEvents = hasEvents;
    }

    int operations() {
        return operations;
    }

    long bytes() {
        return bytes;
    }

    boolean reads() {
        return reads;
    }

    /// Takes up to `most` changes from the front of a line, as far as they make one step, and returns whether it has taken any. The caller
    /// has the monitor.
    boolean tryTake(KeyLine<K, V> line, int most, Completions completions) {
        Step step = null;
        for (int taken = 0; taken < most && line.first() instanceof OfChange<K, V, ?> turn; line.removeFirst()) {
            if (step != null && !(KeyFold.admits(step.turns.getFirst().change(), hasEvents) && KeyFold.admits(turn.change(), hasEvents)
                    && (taken < FOLDED_READS_MAX || !turn.change().readsValue()))) {
                break;
            }
            if (!turn.operation().tryBegin()) {
                work.end(turn.operation(), false, completions);
                continue;
            }
            if (step == null) {
                step = new Step(line, turn);
                steps.add(step);
            } else {
                step.turns = taken == 1 ? new ArrayList<>(step.turns) : step.turns;
                step.turns.add(turn);
            }
            taken++;
            operations++;
            bytes += turn.operation().bytes();
            reads |= turn.change().readsValue();
        }
        return step != null;
    }

    /// Gives each operation its outcome, and throws nothing.
    void run(Supplier<MapStore<K, V>> stores) {
        if (steps.isEmpty()) {
            return;
        }
        Throwable failure = null;
        try {
            MapStore<K, V> store = stores.get();
            boolean hasNearCache = !(store.options().nearCache() instanceof NearCache.None);
            MapStore.Changes<K, V> changes = new MapStore.Changes<>("an asynchronous operation", steps.size() > MapDriver.BATCH_KEYS,
                    steps.size());
            for (Step step : steps) {
                if (step.turns.size() > 1) {
                    step.fold = new KeyFold<>(store.codecs().values(), List.copyOf(Lists.transform(step.turns, OfChange::change)));
                }
                changes.add(step.turns.getFirst().key(), step.change());
                // A store brings its near cache up to date only at the end of a batch.
                if (step.change().readsValue() && !(hasNearCache && step.change().writes())) {
                    step.change().onLongValue(step);
                }
            }
            store.run(changes);
        } catch (RuntimeException | Error e) {
            failure = e;
        }
        RetryDeadline deadline = failure == null ? null : work.startTimeout();
        for (Step step : steps) {
            if (failure == null || deadline == null || step.turns.isEmpty() || step.change().isDone()) {
                step.conclude();
            } else {
                failure = recover(step, stores, failure, deadline);
            }
        }
    }

    /// One operation may have made the batch fail, as by a value that is too long or undecodable. So the others run alone, unless they may
    /// have taken effect or could only wait for the same node.
    ///
    /// @return the failure that stands for the batch from now on
    private Throwable recover(Step step, Supplier<MapStore<K, V>> stores, Throwable batchFailure, RetryDeadline deadline) {
        Throwable failure = batchFailure;
        boolean wasSent = step.change().writes() && (AsyncOperation.isInDoubt(failure) || failure instanceof Error);
        Throwable doubt = null;
        for (OfChange<K, V, ?> turn : step.turns) {
            AsyncOperation<?> operation = turn.operation();
            if (operations == 1 || (wasSent && operation.writes())) {
                operation.fail(failure);
            } else if (doubt != null && operation.writes()) {
                operation.fail(work.behindDoubt(doubt));
            } else if (wasSent) {
                // Its answer might contradict an earlier write of the same step.
                operation.fail(deadline.unavailable("it was sent with a write that has ended in doubt", failure));
            } else if (failure instanceof NodeUnavailableException || deadline.isOver()) {
                operation.fail(AsyncOperation.isInDoubt(failure) ? deadline.unavailable("its batch has failed", failure) : failure);
            } else {
                runAlone(turn, stores);
                doubt = operation.isInDoubt() ? operation.failure() : doubt;
                if (operation.failure() instanceof NodeUnavailableException outage && !AsyncOperation.isInDoubt(failure)) {
                    failure = outage;
                }
            }
        }
        return failure;
    }

    private void runAlone(OfChange<K, V, ?> turn, Supplier<MapStore<K, V>> stores) {
        try {
            turn.change().onLongValue(() -> { });
            Change<V> _ = stores.get().run("an asynchronous operation", turn.key(), turn.change());
            turn.succeed();
        } catch (RuntimeException | Error e) {
            turn.operation().fail(e);
        }
    }

    /// Ends the operations, and gives `release` each line with the failure of a write that has ended in doubt there. The caller has the
    /// monitor.
    void end(Completions completions, BiConsumer<KeyLine<K, V>, @Nullable Throwable> release) {
        for (Step step : steps) {
            step.end(completions);
            release.accept(step.line, step.doubt);
        }
    }
}
