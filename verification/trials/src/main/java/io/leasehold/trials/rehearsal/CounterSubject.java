package io.leasehold.trials.rehearsal;

import io.leasehold.structures.Codec;
import io.leasehold.structures.CounterBuilder;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.RemoteAtomicLong;
import io.leasehold.structures.RemoteHashMap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

/// A counter that users increment: a counter proper, or a key of a map that they merge into.
final class CounterSubject extends Subject<CounterSubject.Counter> {
    private final boolean isMap;
    private final boolean recreates;
    // Guarded by this.
    private final List<Change> increments = new ArrayList<>();
    private final Map<Long, Change> byResult = new HashMap<>();

    record Counter(LongSupplier increment, LongSupplier read, Runnable closer) implements AutoCloseable {
        @Override
        public void close() {
            closer.run();
        }
    }

    CounterSubject(Setting setting) {
        super(setting);
        isMap = setting.random().nextInt(3) == 0;
        recreates = setting.drawRecreates();
    }

    @Override
    Counter open(User user) {
        if (isMap) {
            MapBuilder<Integer, Long> builder = user.client().map(name, Codec.INT, Codec.LONG).timeout(timeout);
            RemoteHashMap<Integer, Long> map =
                    (replicas > 0 ? builder.replicas(replicas) : recreates ? builder.recreateIfLost() : builder).open();
            return new Counter(() -> Objects.requireNonNull(map.merge(0, 1L, Long::sum)), () -> map.getOrDefault(0, 0L), map::close);
        }
        CounterBuilder builder = user.client().counter(name).timeout(timeout);
        RemoteAtomicLong counter = (replicas > 0 ? builder.replicas(replicas) : recreates ? builder.recreateIfLost() : builder).open();
        return new Counter(counter::incrementAndGet, counter::get, counter::close);
    }

    @Override
    void use(Counter counter, User user) {
        if (user.chance(10)) {
            checkAll(counter, user);
            return;
        }
        Change change = new Change(user.number());
        synchronized (this) {
            increments.add(change);
        }
        long result = change.run(counter.increment::getAsLong, _ -> true);
        synchronized (this) {
            Change other = byResult.put(result, change);
            if (other != null && !mayBeUndone(other) && !mayBeUndone(change)) {
                throw new AssertionError("two increments have returned " + result + ": " + other + " and " + change);
            }
        }
    }

    private boolean mayBeUndone(Change increment) {
        return upheavals.stream().anyMatch(upheaval -> upheaval.mayUndo(increment.span));
    }

    @Override
    void checkAll(Counter counter, User user) {
        long begin = Span.now();
        long value = counter.read.getAsLong();
        synchronized (this) {
            boolean isShaken = upheavals.stream().anyMatch(upheaval -> upheaval.span.end() > begin);
            long least = isShaken ? 0 : increments.stream().filter(one -> one.span.end() < begin && !mayBeUndone(one)).count();
            long most = increments.stream().filter(Change::mayHaveHappened).count();
            if (value < least || value > most) {
                throw new AssertionError("it is " + value + " at " + Span.seconds(begin) + ", and must be " + least + " to " + most);
            }
        }
    }

    @Override
    boolean recreates() {
        return recreates;
    }

    @Override
    String options() {
        return ", in a map " + isMap + ", recreates " + recreates;
    }
}
