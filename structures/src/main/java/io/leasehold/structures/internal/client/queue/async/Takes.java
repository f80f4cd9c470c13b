package io.leasehold.structures.internal.client.queue.async;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.structures.internal.client.async.AsyncOperation;
import io.leasehold.structures.internal.client.queue.QueueStore;
import io.leasehold.structures.internal.client.queue.Undelivered;
import io.leasehold.structures.internal.client.queue.path.Taken;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Takes the elements for asynchronous operations, many in one step.
record Takes<E>(QueueStore<E> store, Undelivered<E> undelivered) implements QueueEnd<Takes.Take<E>> {
    private static final System.Logger LOG = System.getLogger(Takes.class.getName());

    /// What an operation takes.
    sealed interface Take<E> extends QueueEnd.Request {
        @Override
        default boolean joins(QueueEnd.Request before) {
            return !(this instanceof Drain || before instanceof Drain);
        }
    }

    /// @param delivered the elements of its result, which go back if its future does not take that
    record Poll<E>(AsyncOperation<@Nullable E> operation, List<Taken<E>> delivered) implements Take<E> {
        @Override
        public void giveUp() {
            operation.succeed(null);
        }
    }

    /// @param delivery makes the result of an element that the caller acknowledges itself
    record Receive<E, D>(AsyncOperation<@Nullable D> operation, BiFunction<Taken<E>, QueueStore.Claim, D> delivery) implements Take<E> {
        @Override
        public void giveUp() {
            operation.succeed(null);
        }

        void deliver(Taken<E> element, QueueStore.Claim claim) {
            operation.succeed(delivery.apply(element, claim));
        }
    }

    record Drain<E>(AsyncOperation<List<E>> operation, int most, List<Taken<E>> delivered) implements Take<E> {
        @Override
        public void giveUp() {
            operation.succeed(new ArrayList<>());
        }
    }

    private boolean claims() {
        return store.shape().isAcknowledged();
    }

    @Override
    public boolean serve(List<Take<E>> takes, boolean waits) {
        QueueStore.Taker<E> taker = store.taker();
        List<Taken<E>> taken = new ArrayList<>();
        if (takes.getFirst() instanceof Drain<E> drain) {
            drain(drain, taker, taken);
            return false;
        }
        try {
            return gather(taker, takes.size(), waits, taken);
        } finally {
            List<Taken<E>> delivered = new ArrayList<>();
            List<Taken<E>> left = new ArrayList<>();
            for (int i = 0; i < taken.size(); i++) {
                deliver(taken.get(i), i < takes.size() ? takes.get(i) : null, taker, delivered, left);
            }
            settle(taker, delivered, left);
        }
    }

    /// Adds elements, also if it throws, and returns whether nothing waited behind them.
    private boolean gather(QueueStore.Taker<E> taker, int most, boolean waits, List<Taken<E>> taken) {
        int before = taken.size();
        while (!claims() && taken.size() - before < most) {
            Taken<E> kept = undelivered.elements().poll();
            if (kept == null) {
                break;
            }
            taken.add(kept);
        }
        if (taken.size() > before) {
            return false;
        }
        List<Taken<E>> more = new ArrayList<>();
        try {
            return taker.take(most, waits, more) || more.isEmpty();
        } finally {
            taken.addAll(more);
        }
    }

    private void deliver(Taken<E> element, @Nullable Take<E> take, QueueStore.Taker<E> taker, List<Taken<E>> delivered,
            List<Taken<E>> left) {
        if (take == null) {
            left.add(element);
        } else if (element.value() == null) {
            fail(take.operation(), List.of(element));
        } else if (take instanceof Receive<E, ?> receive) {
            receive.deliver(element, taker.claimOn(element));
        } else if (take instanceof Poll<E> poll) {
            // A caller that has forced the outcome of its future will never get the element.
            boolean isWanted = !poll.operation.future().isDone();
            poll.operation.succeed(isWanted ? element.value() : null);
            if (isWanted) {
                poll.delivered.add(element);
            }
            (isWanted ? delivered : left).add(element);
        }
    }

    /// The elements go back if the future does not take the failure that carries them.
    private void fail(AsyncOperation<?> operation, List<Taken<E>> undecodable) {
        operation.failCarrying(Taken.failureOf(undecodable), () -> undelivered.giveBack(undecodable));
    }

    /// A failed future cannot deliver the elements that were taken before the failure.
    private void drain(Drain<E> drain, QueueStore.Taker<E> taker, List<Taken<E>> taken) {
        int count = 0;
        try {
            for (boolean isLast = false; !isLast && taken.size() < drain.most;) {
                try {
                    isLast = gather(taker, drain.most - taken.size(), true, taken);
                } catch (CapacityException e) {
                    // A full node limits the claims, and those of this drain end only when it has its result.
                    if (taken.isEmpty()) {
                        throw e;
                    }
                    isLast = true;
                }
            }
            List<Taken<E>> undecodable = taken.stream().filter(element -> element.value() == null).toList();
            if (!undecodable.isEmpty()) {
                fail(drain.operation, undecodable);
                taken.removeIf(element -> element.value() == null);
                return;
            }
            List<E> drained = taken.stream().limit(Math.max(0, drain.most)).map(Taken::get).collect(Collectors.toList());
            count = drain.operation.future().isDone() ? 0 : drained.size();
            drain.operation.succeed(count == 0 ? new ArrayList<>() : drained);
            drain.delivered.addAll(taken.subList(0, count));
        } finally {
            settle(taker, taken.subList(0, count), taken.subList(count, taken.size()));
        }
    }

    /// What cannot be decoded stays claimed until its claim lapses, or it would keep this consumer from the elements behind it.
    private void settle(QueueStore.Taker<E> taker, List<Taken<E>> delivered, List<Taken<E>> left) {
        if (!claims()) {
            undelivered.giveBack(left);
            return;
        }
        try {
            if (!delivered.isEmpty()) {
                taker.acknowledge(delivered);
            }
            left.stream().filter(element -> element.value() != null).forEach(element -> taker.claimOn(element).release());
        } catch (LeaseException | IllegalStateException e) {
            LOG.log(System.Logger.Level.DEBUG, "elements come back when their claims have lapsed", e);
        }
    }
}
