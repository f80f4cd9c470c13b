package io.leasehold.trials.rehearsal;

import static io.leasehold.testkit.history.Operation.Kind.DEQUEUE;
import static io.leasehold.testkit.history.Operation.Kind.ENQUEUE;
import static io.leasehold.testkit.history.Operation.Kind.FETCH_AND_ADD;
import static io.leasehold.testkit.history.Operation.Kind.GET;

import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.CounterBuilder;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.QueueBuilder;
import io.leasehold.structures.RemoteAtomicLong;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.history.Operation;
import io.leasehold.trials.driver.CallHistory;
import java.util.Objects;
import java.util.function.ToLongFunction;

/// A map, a queue or a counter whose history must be linearizable.
final class RehearsedHistory extends RehearsedStructure<RehearsedHistory.Target> {
    private static final int KEYS_AT_ONCE = 3;
    /// The keys move on, so that each has few calls in doubt, in whose number the search is exponential.
    private static final long NEXT_KEY_NANOS = 500_000_000;
    /// Calls come in bursts, so that they overlap although their users pause.
    private static final int BURST = 3;

    final CallHistory history = new CallHistory(Span::now, _ -> { });
    final Kind kind;
    private final boolean isInMap;

    record Target(ToLongFunction<Operation> calls, Runnable closer) implements AutoCloseable {
        @Override
        public void close() {
            closer.run();
        }
    }

    /// @param isInMap whether a counter is a key of a map, into which its users merge
    RehearsedHistory(Setting setting, Kind kind, boolean isInMap) {
        super(setting, setting.drawRecreates());
        this.kind = kind;
        this.isInMap = isInMap;
    }

    @Override
    Target open(User user) {
        AccessPath path = replicas == 0 && user.chance(2) ? AccessPath.ONE_SIDED : AccessPath.AUTOMATIC;
        if (kind == Kind.QUEUE) {
            QueueBuilder<Long> builder = user.client().queue(name, Codec.LONG).timeout(timeout).path(path);
            RemoteQueue<Long> queue = (replicas > 0 ? builder.replicas(replicas) : recreates ? builder.recreateIfLost() : builder).open();
            return new Target(call -> call.kind() == DEQUEUE ? Objects.requireNonNullElse(queue.poll(), Operation.NONE)
                    : queue.offer(call.argument()) ? 1 : 0, queue::close);
        }
        if (kind == Kind.MAP || isInMap) {
            MapBuilder<String, Long> builder = user.client().map(name, Codec.UTF_8, Codec.LONG).timeout(timeout).path(path);
            RemoteHashMap<String, Long> map =
                    (replicas > 0 ? builder.replicas(replicas) : recreates ? builder.recreateIfLost() : builder).open();
            return new Target(call -> !isInMap ? CallHistory.on(map, call.object()).applyAsLong(call)
                    : call.kind() == GET ? map.getOrDefault(name, 0L)
                    : Objects.requireNonNull(map.merge(name, 1L, Long::sum)) - 1, map::close);
        }
        CounterBuilder builder = user.client().counter(name).timeout(timeout);
        RemoteAtomicLong counter = (replicas > 0 ? builder.replicas(replicas) : recreates ? builder.recreateIfLost() : builder).open();
        return new Target(call -> call.kind() == GET ? counter.get() : counter.getAndIncrement(), counter::close);
    }

    @Override
    void use(Target target, User user) {
        for (int i = 0; i < BURST; i++) {
            call(history, target, user);
        }
    }

    void call(CallHistory into, Target target, User user) {
        String key = kind == Kind.MAP ? Long.toString(Span.now() / NEXT_KEY_NANOS + user.random().nextInt(KEYS_AT_ONCE)) : name;
        into.call(user.number(), switch (kind) {
            case MAP -> Plan.pick(CallHistory.MAP_CALLS, user.random());
            case QUEUE -> user.chance(2) ? ENQUEUE : DEQUEUE;
            default -> user.chance(4) ? GET : FETCH_AND_ADD;
        }, key, target.calls);
    }

    @Override
    void checkAll(Target target, User user) {
        switch (kind) {
            case MAP -> history.operations().stream().map(Operation::object).distinct()
                    .forEach(key -> history.call(user.number(), GET, key, target.calls));
            case QUEUE -> {
                while (history.call(user.number(), DEQUEUE, name, target.calls) != Operation.NONE) {
                    operations.increment();
                }
            }
            default -> history.call(user.number(), GET, name, target.calls);
        }
        new CalmPeriods(history.operations(), upheavals).check(kind);
    }

    @Override
    String options() {
        return isInMap ? ", in a map" : "";
    }
}
