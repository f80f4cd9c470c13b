package io.leasehold.trials;

import static io.leasehold.trials.Labour.FIFO;
import static io.leasehold.trials.Labour.JOBS;

import com.google.common.collect.Lists;
import io.leasehold.structures.Delivery;
import io.leasehold.testkit.history.FifoQueue;
import io.leasehold.testkit.history.Linearizability;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Operation.Kind;
import io.leasehold.testkit.history.Specification;
import io.leasehold.trials.driver.CallHistory;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Whether what the clients were told is true: reads what is left when they have ended, and compares.
///
/// @param history what all clients of a bout did
record Judge(CallHistory history) {
    private static final long NONE = Operation.NONE;
    private static final int KEYS_AT_ONCE = 64;
    private static final int CLIENT = Integer.MAX_VALUE;

    /// Reads everything that the clients have left.
    void readRest(Tools tools, Duration redeliveryTimeout) throws InterruptedException {
        List<Long> keys = history.operations().stream().map(Operation::object).distinct()
                .filter(name -> !name.equals(FIFO) && !name.equals(JOBS)).map(Long::valueOf).toList();
        for (List<Long> some : Lists.partition(keys, KEYS_AT_ONCE)) {
            Map<Long, Long> found = tools.map().getAll(some);
            some.forEach(key -> history.call(CLIENT, Kind.GET, Long.toString(key), _ -> found.getOrDefault(key, NONE)));
        }
        for (long value = 0; value != NONE;) {
            value = history.call(CLIENT, Kind.DEQUEUE, FIFO, _ -> Labour.orNone(tools.fifo().poll()));
        }
        Set<Long> missing = missingJobs();
        long deadline = System.nanoTime() + redeliveryTimeout.toNanos();
        while (!missing.isEmpty() && System.nanoTime() < deadline) {
            // What a dead client had received comes back when it has been silent for long enough.
            Delivery<Long> job = tools.jobs().receive(Duration.ofMillis(100));
            if (job != null && Labour.acknowledge(history, CLIENT, job) != NONE) {
                missing.remove(job.value());
            }
        }
    }

    /// Jobs that are in the queue for certain, and that nobody has done or may have done.
    private Set<Long> missingJobs() {
        Set<Long> missing = new HashSet<>();
        of(JOBS, Kind.ENQUEUE).stream().filter(put -> !put.isPending()).forEach(put -> missing.add(put.argument()));
        of(JOBS, Kind.DEQUEUE).stream().filter(done -> done.isPending() || done.result() != NONE)
                .forEach(done -> missing.remove(done.argument()));
        return missing;
    }

    private List<Operation> of(String object, Kind kind) {
        return history.operations().stream().filter(operation -> operation.kind() == kind && operation.object().equals(object)).toList();
    }

    /// Compares.
    ///
    /// @param isRestRead whether [#readRest] was possible; if not, what is missing may be where nobody can look
    /// @param complaint is told what cannot be
    /// @return how many acknowledged operations are lost or contradicted, at least
    long judge(boolean isRestRead, Consumer<String> complaint) {
        long wrong = 0;
        Map<String, List<Operation>> byObject = history.operations().stream().collect(Collectors.groupingBy(Operation::object));
        for (Map.Entry<String, List<Operation>> entry : byObject.entrySet()) {
            String object = entry.getKey();
            try {
                if (object.equals(FIFO)) {
                    FifoQueue.check(entry.getValue());
                } else if (!object.equals(JOBS)) {
                    Linearizability.check(entry.getValue(), Specification.MAP_ENTRY);
                }
            } catch (AssertionError e) {
                complaint.accept(e.getMessage());
                wrong++;
            }
        }
        Set<Long> put = new HashSet<>();
        of(JOBS, Kind.ENQUEUE).forEach(each -> put.add(each.argument()));
        Set<Long> done = new HashSet<>();
        for (Operation each : of(JOBS, Kind.DEQUEUE)) {
            if (!each.isPending() && each.result() != NONE && !(put.contains(each.result()) && done.add(each.result()))) {
                complaint.accept("job done twice, or never put: " + each);
                wrong++;
            }
        }
        Set<Long> missing = isRestRead ? missingJobs() : Set.of();
        if (!missing.isEmpty()) {
            complaint.accept("jobs that were put and are lost: " + missing.stream().limit(10).toList() + ", in all " + missing.size());
        }
        return wrong + missing.size();
    }
}
