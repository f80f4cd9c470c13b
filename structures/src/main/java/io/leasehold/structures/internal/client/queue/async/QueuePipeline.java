package io.leasehold.structures.internal.client.queue.async;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.async.AcceptedWork;
import io.leasehold.structures.internal.client.async.AsyncOperation;
import io.leasehold.structures.internal.client.async.AsyncOperation.Kind;
import io.leasehold.structures.internal.client.async.Completions;
import io.leasehold.structures.internal.client.queue.Blocking;
import io.leasehold.structures.internal.client.queue.QueueStore;
import io.leasehold.structures.internal.client.queue.Undelivered;
import io.leasehold.structures.internal.client.queue.async.Offers.Offer;
import io.leasehold.structures.internal.client.queue.async.QueueEnd.Request;
import io.leasehold.structures.internal.client.queue.async.Takes.Take;
import io.leasehold.structures.internal.client.queue.path.Taken;
import io.leasehold.structures.internal.retry.TimedCalls;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Runs the asynchronous operations of a queue's handle, one step at a time. Thread-safe.
///
/// Each end serves its operations in the order of their admission. One gets its first attempt after the earlier ones of its thread at the
/// other end have had theirs, so one that waits holds up only its own end. The monitor of the [AcceptedWork] guards all of this.
public final class QueuePipeline<E> {
    /// So many operations are looked at for one step.
    private static final int RUN_MAX = 1024;

    private final AcceptedWork work;
    private final Codec<E> codec;
    private final Undelivered<E> undelivered;
    private final TimedCalls timedPuts;
    private final TimedCalls timedTakes;
    private final EndLine<Offer<E>> offers;
    private final EndLine<Take<E>> takes;
    private final Deque<Issued> issued = new ArrayDeque<>();
    private boolean isRunning;

    private record Issued(Request request, Thread issuer) {
        boolean puts() {
            return request instanceof Offer;
        }
    }

    /// The parts of a handle.
    ///
    /// @param addAll puts elements until the queue is full, and returns whether all are in it. It must keep the handle reachable, so that
    ///     its client finds it at a close.
    public record Parts<E>(QueueStore<E> store, Codec<E> codec, Blocking producers, Blocking consumers, Undelivered<E> undelivered,
            Predicate<List<E>> addAll, TimedCalls timedPuts, TimedCalls timedTakes) {
    }

    public QueuePipeline(AcceptedWork work, Parts<E> parts) {
        this.work = work;
        codec = parts.codec;
        undelivered = parts.undelivered;
        timedPuts = parts.timedPuts;
        timedTakes = parts.timedTakes;
        offers = new EndLine<>(work, new Offers<>(parts.store, parts.addAll), parts.producers, timedPuts, this::wake);
        takes = new EndLine<>(work, new Takes<>(parts.store, undelivered), parts.consumers, timedTakes, this::wake);
        work.onClose(this::wake);
    }

    /// Issues an offer that waits so long for room. As the other methods, it throws only before its admission.
    ///
    /// @param graceNanos see [AsyncOperation#withGrace]
    /// @param waits whether the caller waits for its admission
    public CompletableFuture<Boolean> offer(E element, long patienceNanos, long graceNanos, boolean waits) {
        AsyncOperation<Boolean> operation = new AsyncOperation<>(Kind.WRITE, codec.encodedBytes(element), patienceNanos, null);
        issue(new Offer<>(operation.withGrace(graceNanos, timedPuts, false), List.of(element), false), waits);
        return operation.future();
    }

    public CompletableFuture<Boolean> addAll(List<E> elements, boolean waits) {
        AsyncOperation<Boolean> operation =
                new AsyncOperation<>(Kind.WRITE, elements.stream().mapToLong(element -> Long.BYTES + codec.encodedBytes(element)).sum());
        issue(new Offer<>(operation, elements, true), waits);
        return operation.future();
    }

    public CompletableFuture<@Nullable E> poll(long patienceNanos, long graceNanos, boolean waits) {
        if (graceNanos != AsyncOperation.UNTIMED) {
            timedTakes.tellDoubt();
        }
        List<Taken<E>> delivered = new ArrayList<>(1);
        AsyncOperation<@Nullable E> operation = new AsyncOperation<>(Kind.TAKE, 0, patienceNanos, _ -> undelivered.giveBack(delivered));
        issue(new Takes.Poll<>(operation.withGrace(graceNanos, timedTakes, null), delivered), waits);
        return operation.future();
    }

    public CompletableFuture<List<E>> drain(int most, boolean waits) {
        List<Taken<E>> delivered = new ArrayList<>();
        AsyncOperation<List<E>> operation = new AsyncOperation<>(Kind.TAKE, 0, 0, _ -> undelivered.giveBack(delivered));
        issue(new Takes.Drain<>(operation, most, delivered), waits);
        return operation.future();
    }

    /// Issues the receipt of an element that the caller acknowledges itself.
    ///
    /// @param release gives a delivery back that its future could not take
    public <D> CompletableFuture<@Nullable D> receive(long patienceNanos, long graceNanos,
            BiFunction<Taken<E>, QueueStore.Claim, D> delivery, Consumer<D> release, boolean waits) {
        timedTakes.tellDoubt();
        AsyncOperation<@Nullable D> operation =
                new AsyncOperation<>(Kind.TAKE, 0, patienceNanos, made -> release.accept(Objects.requireNonNull(made)));
        issue(new Takes.Receive<>(operation.withGrace(graceNanos, timedTakes, null), delivery), waits);
        return operation.future();
    }

    private void issue(Request request, boolean waits) {
        synchronized (work) {
            if (work.admit(request.operation(), waits)) {
                issued.add(new Issued(request, Thread.currentThread()));
                wake();
            }
        }
    }

    private void wake() {
        if (!isRunning) {
            isRunning = true;
            AcceptedWork.startSender(this::run);
        }
    }

    private void run() {
        Completions completions = work.newCompletions();
        for (EndLine<?> line = next(completions); line != null; line = next(completions)) {
            completions.start();
            completions = work.newCompletions();
            EndLine.Attempt attempt = new EndLine.Attempt(completions);
            line.serve(attempt);
            synchronized (work) {
                if (attempt.hasAdvanced) {
                    (line == offers ? takes : offers).nudge();
                }
                if (attempt.doubt != null) {
                    failOffers(attempt.doubt, completions);
                }
            }
        }
        completions.run();
    }

    /// Fails the pending offers after an offer has ended in doubt. A later element would otherwise follow a gap, or overtake an element
    /// that is still in flight.
    private void failOffers(Throwable doubt, Completions completions) {
        offers.failAll(() -> work.behindDoubt(doubt), completions);
        issued.stream().filter(Issued::puts)
                .forEach(offer -> work.failUnbegun(offer.request.operation(), () -> work.behindDoubt(doubt), completions));
    }

    /// Returns the end to serve; `null` if there is none, and the thread has given its role up.
    private @Nullable EndLine<?> next(Completions completions) {
        synchronized (work) {
            if (work.isClosed() && !takes.isDue()) {
                takes.failAll(work::closed, completions);
            }
            if (!offers.isDue() && !takes.isDue() && !issued.isEmpty()) {
                admitRun();
            }
            isRunning = offers.isDue() || takes.isDue();
            return offers.isDue() ? offers : takes.isDue() ? takes : null;
        }
    }

    /// Moves the next operations of one end to its line. They pass those at the other end, unless they share a thread with one of them.
    @SuppressWarnings("unchecked") // It has made all requests itself.
    private void admitRun() {
        boolean puts = issued.element().puts();
        Deque<Issued> passed = new ArrayDeque<>();
        Set<Thread> held = new HashSet<>();
        for (int i = 0; i < RUN_MAX && !issued.isEmpty(); i++) {
            Issued next = issued.element();
            if (next.puts() != puts) {
                passed.push(next);
                held.add(next.issuer);
            } else if (held.contains(next.issuer)) {
                break;
            } else if (puts) {
                offers.add((Offer<E>) next.request);
            } else {
                takes.add((Take<E>) next.request);
            }
            issued.remove();
        }
        passed.forEach(issued::push);
    }
}
