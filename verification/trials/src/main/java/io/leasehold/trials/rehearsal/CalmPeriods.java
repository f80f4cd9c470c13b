package io.leasehold.trials.rehearsal;

import static io.leasehold.testkit.history.Operation.Kind.DEQUEUE;
import static io.leasehold.testkit.history.Operation.Kind.ENQUEUE;
import static io.leasehold.testkit.history.Operation.Kind.FETCH_AND_ADD;
import static io.leasehold.testkit.history.Operation.Kind.GET;
import static io.leasehold.testkit.history.Operation.Kind.PUT;
import static io.leasehold.testkit.history.Operation.NONE;
import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.Streams;
import com.google.common.collect.TreeRangeSet;
import io.leasehold.testkit.history.FifoQueue;
import io.leasehold.testkit.history.Linearizability;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Specification;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Cuts a history at the upheavals, and gives each period between them to the history checkers.
record CalmPeriods(List<Operation> history, List<Upheaval> upheavals) {
    /// @throws AssertionError unless each period is linearizable
    void check(Kind kind) {
        RangeSet<Long> calm = TreeRangeSet.create(List.of(Range.closed(0L, Span.NEVER)));
        upheavals.forEach(upheaval -> calm.remove(Range.closed(upheaval.span.begin, upheaval.span.end())));
        calm.asRanges().forEach(period -> check(kind, period.lowerEndpoint(), period.upperEndpoint()));
    }

    /// For a queue that may deliver a job again, and that is now empty.
    ///
    /// @throws AssertionError unless each job was finished once
    void checkJobs() {
        QueueModel model = new QueueModel(upheavals);
        history.stream().filter(call -> call.kind() == ENQUEUE)
                .forEach(call -> model.add(changeOf(call), List.of(call.argument()), Duration.ZERO));
        // A consumer names its job as the argument before it acknowledges that, and until then both arguments are the same.
        history.stream().filter(call -> call.kind() == DEQUEUE && call.argument() != call.second())
                .filter(call -> call.isPending() || call.result() != NONE).forEach(call -> {
                    model.see(call.argument(), call.invokedNanos());
                    model.end(call.argument(), changeOf(call));
                });
        model.checkRest(List.of(), Span.now());
    }

    private static Change changeOf(Operation call) {
        return new Change(call.client(), new Span(call.invokedNanos(), call.returnedNanos()));
    }

    /// A call that crosses an edge of the period counts as pending. Keys and elements from before it are left out.
    private void check(Kind kind, long from, long to) {
        List<Operation> earlier = history.stream().filter(call -> call.invokedNanos() < from).toList();
        List<Operation> calls = history.stream().filter(call -> call.invokedNanos() <= to && call.returnedNanos() >= from)
                .map(call -> call.invokedNanos() >= from && call.returnedNanos() <= to ? call : ending(call, NONE, Span.NEVER))
                .filter(call -> call.kind() != GET || !call.isPending()).sorted(Comparator.comparingLong(Operation::invokedNanos)).toList();
        Set<String> oldKeys = earlier.stream().map(Operation::object).collect(toSet());
        Set<Long> oldElements = earlier.stream().map(Operation::argument).collect(toSet());
        switch (kind) {
            case MAP -> Linearizability.checkEach(calls.stream().filter(call -> !oldKeys.contains(call.object())).toList(),
                    Specification.MAP_ENTRY);
            // A miss says nothing, since the entry may have been evicted.
            case CACHE -> Linearizability.checkEach(calls.stream().filter(call -> call.kind() != GET || call.result() != NONE).toList(),
                    Specification.MAP_ENTRY);
            case QUEUE -> FifoQueue.check(calls.stream().filter(call -> !oldElements.contains(call.result())).toList());
            default -> checkCounter(calls, earlier.stream().filter(call -> call.kind() == FETCH_AND_ADD).toList(), from);
        }
    }

    /// The counter begins with at least the increments that no upheaval may have undone, and with at most all.
    private void checkCounter(List<Operation> calls, List<Operation> earlier, long from) {
        List<Operation> returned = calls.stream().filter(call -> !call.isPending()).toList();
        long least = earlier.stream().filter(call -> call.returnedNanos() < from && upheavals.stream().noneMatch(upheaval ->
                upheaval.span.begin < from && upheaval.mayUndo(new Span(call.invokedNanos(), call.returnedNanos()))))
                .mapToLong(call -> call.result() + 1).max().orElse(0);
        long first = Math.clamp(returned.stream().mapToLong(Operation::result).min().orElse(0), least, earlier.size());
        // Pending increments are interchangeable, so the earliest take the missing numbers. The search would try each subset of them.
        Set<Long> taken = returned.stream().filter(call -> call.kind() == FETCH_AND_ADD).map(Operation::result).collect(toSet());
        Stream<Operation> pending = Streams.zip(calls.stream().filter(Operation::isPending),
                Stream.iterate(first, number -> number + 1).filter(number -> !taken.contains(number)),
                (call, number) -> ending(call, number, Span.NEVER - 1));
        Operation start = new Operation(0, PUT, "the start", first, NONE, NONE, -1, -1);
        Linearizability.check(Streams.concat(Stream.of(start), returned.stream(), pending).toList(), Specification.WORD);
    }

    private static Operation ending(Operation call, long result, long nanos) {
        return new Operation(call.client(), call.kind(), call.object(), call.argument(), call.second(), result, call.invokedNanos(), nanos);
    }
}
