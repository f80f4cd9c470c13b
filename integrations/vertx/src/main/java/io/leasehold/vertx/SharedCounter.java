package io.leasehold.vertx;

import io.leasehold.structures.RemoteAtomicLong;
import io.vertx.core.Future;
import io.vertx.core.shareddata.Counter;
import java.util.function.Supplier;

/// The `Counter` of a cluster. Thread-safe.
final class SharedCounter implements Counter {
    private final RemoteAtomicLong counter;
    private final Offloaded jobs;

    SharedCounter(RemoteAtomicLong counter, Offloaded jobs) {
        this.counter = counter;
        this.jobs = jobs;
    }

    private <T> Future<T> run(Supplier<T> operation) {
        return jobs.onContext(() -> jobs.run(operation));
    }

    @Override
    public Future<Long> get() {
        return run(counter::get);
    }

    @Override
    public Future<Long> incrementAndGet() {
        return addAndGet(1);
    }

    @Override
    public Future<Long> getAndIncrement() {
        return getAndAdd(1);
    }

    @Override
    public Future<Long> decrementAndGet() {
        return addAndGet(-1);
    }

    @Override
    public Future<Long> addAndGet(long delta) {
        return run(() -> counter.addAndGet(delta));
    }

    @Override
    public Future<Long> getAndAdd(long delta) {
        return run(() -> counter.getAndAdd(delta));
    }

    @Override
    public Future<Boolean> compareAndSet(long expected, long value) {
        return run(() -> counter.compareAndSet(expected, value));
    }
}
