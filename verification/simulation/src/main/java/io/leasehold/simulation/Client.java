package io.leasehold.simulation;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.Session;
import io.leasehold.structures.AccessPath;
import io.leasehold.testkit.history.History;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Operation.Kind;
import io.leasehold.testkit.simulation.SimulatedDevice;
import io.leasehold.testkit.simulation.SimulatedProcess;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A client process: it does one thing at a time, and writes down what was answered.
final class Client {
    static final long NONE = Operation.NONE;
    private static final long PAUSE_NANOS = 20_000_000;

    final int number;
    final SimulatedProcess process;
    final SimulatedDevice device;
    final SplittableRandom chance;
    /// Whether its clock runs worse than a session assumes.
    final boolean isStray;
    private final Stage stage;
    private final History.Log log;
    private @Nullable Session session;
    private @Nullable Object structure;
    private List<Call> calls = List.of();
    private long values;
    boolean done;

    /// What is being done.
    private record Call(Kind kind, String object, long argument, long second, long invokedNanos) {
        @Override
        public String toString() {
            return kind + " " + object + "(" + (argument == NONE ? "" : argument) + (second == NONE ? "" : ", " + second) + ")";
        }
    }

    Client(Stage stage, int number, SimulatedProcess process, SimulatedDevice device, SplittableRandom chance, History.Log log,
            boolean isStray) {
        this.isStray = isStray;
        this.stage = stage;
        this.number = number;
        this.process = process;
        this.device = device;
        this.chance = chance;
        this.log = log;
    }

    AccessPath path(boolean someCall) {
        return someCall && number % 2 == 1 ? AccessPath.CALLS : AccessPath.ONE_SIDED;
    }

    /// Its session, which lives until the client has lost it.
    Session session() {
        Session open = session;
        if (open == null) {
            open = stage.connect(this);
            session = open;
        }
        return open;
    }

    /// What it has opened in this session; opens it at first.
    @SuppressWarnings("unchecked")
    <T> T opened(Function<Session, T> opening) {
        Object open = structure;
        if (open == null) {
            open = opening.apply(session());
            structure = open;
        }
        return (T) open;
    }

    /// Does something until it gives an answer, in one session after the other.
    void insists(Runnable action) {
        boolean answered = false;
        while (!answered) {
            try {
                action.run();
                answered = true;
            } catch (LeaseException e) {
                startOver();
            }
        }
    }

    /// Ends the session, and waits a moment.
    void startOver() {
        disconnect();
        LockSupport.parkNanos(PAUSE_NANOS);
    }

    /// Ends the session; the next call of [#session()] makes another.
    void disconnect() {
        Session open = session;
        session = null;
        structure = null;
        if (open != null) {
            open.close();
        }
    }

    /// A value that nobody else uses.
    long newValue() {
        return number * 1_000L + ++values;
    }

    /// One of the last values that it made.
    long recentValue() {
        return number * 1_000L + Math.max(1, values - chance.nextInt(6));
    }

    /// Does something, and writes down what came of it; what failed without effect is as if it had not been done.
    ///
    /// @return what was answered, or [#NONE] if nothing was
    long does(Kind kind, String object, long argument, long second, LongSupplier action) {
        long[] result = new long[1];
        does(List.of(new Call(kind, object, argument, second, log.now())), results -> {
            result[0] = action.getAsLong();
            results.add(result[0]);
        });
        return result[0];
    }

    /// Does several things of a kind with one call, as if they were done at the same time.
    ///
    /// @param arguments one for each
    /// @param action adds what is answered to each, as far as there are answers, also if it throws
    void doesTogether(Kind kind, String object, long[] arguments, Consumer<List<Long>> action) {
        long now = log.now();
        does(Arrays.stream(arguments).mapToObj(argument -> new Call(kind, object, argument, NONE, now)).toList(), action);
    }

    private void does(List<Call> mine, Consumer<List<Long>> action) {
        List<Long> results = new ArrayList<>();
        calls = mine;
        stage.simulation().note(process, mine);
        try {
            action.accept(results);
            stage.simulation().note(process, "  → " + text(results));
        } catch (LeaseException e) {
            stage.simulation().note(process, "  → " + text(results) + " " + e);
            if (e.effect() == LeaseException.Effect.UNKNOWN) {
                mine.subList(results.size(), mine.size()).forEach(this::leaveOpen);
            }
            throw e;
        } finally {
            for (int i = 0; i < results.size(); i++) {
                Call one = mine.get(i);
                log.returned(one.kind, one.object, one.argument, one.second, results.get(i), one.invokedNanos);
            }
            calls = List.of();
        }
    }

    private static String text(List<Long> results) {
        return results.stream().map(result -> result == NONE ? "nothing" : result.toString()).collect(Collectors.joining(", "));
    }

    private void leaveOpen(Call one) {
        log.pending(one.kind, one.object, one.argument, one.second, one.invokedNanos);
    }

    /// Writes down that what it was doing when it died may have happened.
    void bury() {
        calls.forEach(this::leaveOpen);
    }
}
