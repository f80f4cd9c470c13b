package io.leasehold.trials.driver;

import static io.leasehold.testkit.history.Operation.NONE;
import static java.util.Objects.requireNonNullElse;

import io.leasehold.lease.LeaseException;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Operation.Kind;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/// Makes calls with unique values, and records them for the history checkers. A call is pending until its outcome is known. Thread-safe.
public final class CallHistory {
    /// The mix of calls of a client that writes to a map.
    public static final List<Kind> MAP_CALLS = List.of(Kind.GET, Kind.GET, Kind.PUT, Kind.PUT, Kind.PUT_IF_ABSENT, Kind.REPLACE,
            Kind.REPLACE_IF, Kind.REPLACE_IF, Kind.REMOVE, Kind.REMOVE_IF);
    /// No two calls on a host have the same, so the histories of several processes can be joined.
    private static final AtomicLong VALUES = new AtomicLong(ProcessHandle.current().pid() << 32);

    private final LongSupplier clock;
    private final Consumer<CallState> listener;
    private final Map<Long, Operation> byId = Collections.synchronizedMap(new HashMap<>());
    /// The last value that was met at each key, which gives conditional writes a chance.
    private final Map<String, Long> met = new ConcurrentHashMap<>();

    /// @param listener gets each call before it is made, and again whenever more is known of it
    public CallHistory(LongSupplier clock, Consumer<CallState> listener) {
        this.clock = clock;
        this.listener = listener;
    }

    /// Has `target` carry out a call, and passes on its result or failure.
    public long call(int client, Kind kind, String key, ToLongFunction<Operation> target) {
        long fresh = VALUES.incrementAndGet();
        long argument = switch (kind) {
            case REPLACE_IF, REMOVE_IF -> met.getOrDefault(key, 0L);
            case FETCH_AND_ADD -> 1;
            default -> fresh;
        };
        Operation call = new Operation(client, kind, key, argument, fresh, NONE, clock.getAsLong(), Long.MAX_VALUE);
        add(new CallState(fresh, false, call));
        try {
            long result = target.applyAsLong(call);
            Operation made = byId.getOrDefault(fresh, call);
            add(new CallState(fresh, false,
                    new Operation(client, kind, key, made.argument(), made.second(), result, call.invokedNanos(), clock.getAsLong())));
            met.put(key, kind == Kind.GET && result != NONE ? result : fresh);
            return result;
        } catch (LeaseException e) {
            if (kind == Kind.GET || e.effect() == LeaseException.Effect.NONE) {
                add(new CallState(fresh, true, call));
            }
            throw e;
        }
    }

    /// Lets a target replace the arguments of its call, before that can take effect.
    public void amend(Operation call, long argument, long second) {
        add(new CallState(call.second(), false,
                new Operation(call.client(), call.kind(), call.object(), argument, second, NONE, call.invokedNanos(), Long.MAX_VALUE)));
    }

    /// Adds what the listener of another history has got.
    public void add(CallState state) {
        byId.compute(state.id(), (_, _) -> state.isVoid() ? null : state.call());
        listener.accept(state);
    }

    /// The calls so far, without those that have failed and had no effect.
    public List<Operation> operations() {
        return List.copyOf(byId.values());
    }

    /// Forgets all calls, while nobody makes any.
    public void clear() {
        byId.clear();
        met.clear();
    }

    /// The target that carries out [#MAP_CALLS] at one key.
    public static <K> ToLongFunction<Operation> on(Map<K, Long> map, K key) {
        return call -> switch (call.kind()) {
            case GET -> requireNonNullElse(map.get(key), NONE);
            case PUT -> requireNonNullElse(map.put(key, call.argument()), NONE);
            case PUT_IF_ABSENT -> requireNonNullElse(map.putIfAbsent(key, call.argument()), NONE);
            case REPLACE -> requireNonNullElse(map.replace(key, call.argument()), NONE);
            case REPLACE_IF -> map.replace(key, call.argument(), call.second()) ? 1 : 0;
            case REMOVE -> requireNonNullElse(map.remove(key), NONE);
            case REMOVE_IF -> map.remove(key, call.argument()) ? 1 : 0;
            default -> throw new IllegalArgumentException("no client calls " + call.kind());
        };
    }
}
