package io.leasehold.trials.soak;

import com.google.common.base.Preconditions;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Delivery;
import io.leasehold.structures.Job;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.RemoteCache;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.structures.RemoteWorkQueue;
import io.leasehold.structures.Subscription;
import io.leasehold.trials.driver.EventOrder;
import io.leasehold.trials.driver.Payload;
import io.leasehold.trials.driver.TrialProcess;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs the checker's requests in a client process, on handles that it opens once. Thread-safe.
final class Operations {
    /// How long a received element stays hidden from other consumers.
    static final Duration VISIBILITY = Duration.ofSeconds(3);
    /// Two plain ones, one with events, and a cache.
    private static final int MAPS = 4;
    private static final int CACHE_BYTES = 512 << 10;
    private static final Duration JOB_DELAY = Duration.ofMillis(50);
    private static final long QUEUE_OWNER = -1;
    private static final int LOSS_PERIOD = 10;
    private static final OptionalLong NOTHING = OptionalLong.empty();

    private final List<RemoteHashMap<Long, byte[]>> maps;
    private final RemoteHashMap<Long, byte[]> counters;
    private final RemoteQueue<byte[]> queue;
    private final RemoteWorkQueue<byte[]> work;
    private final RemoteCache<Long, byte[]> cache;
    private final List<Subscription> subscriptions;
    private final ShortLivedStructures shortLived;
    private final boolean losesWrites;
    private final AtomicReferenceArray<@Nullable BooleanSupplier> received = new AtomicReferenceArray<>(Plan.THREADS);
    private volatile @Nullable AssertionError wrongEvent;

    /// @param losesWrites injects a fault: the client acknowledges some writes that it has not made
    Operations(Leasehold client, boolean losesWrites) {
        this.losesWrites = losesWrites;
        AccessPath path = TrialProcess.accessPath();
        cache = client.cache("cache", Codec.LONG, Codec.BYTES).maximumBytes(CACHE_BYTES).failIfLost().path(path).open();
        IntFunction<MapBuilder<Long, byte[]>> values = map -> client.map("values-" + map, Codec.LONG, Codec.BYTES).path(path);
        maps = List.of(values.apply(0).open(), values.apply(1).open(), values.apply(2).events().open(), cache.asMap());
        counters = client.map("counters", Codec.LONG, Codec.BYTES).path(path).open();
        queue = client.queue("jobs", Codec.BYTES).acknowledged(VISIBILITY).path(path).open();
        work = client.workQueue("work", Codec.BYTES).visibility(VISIBILITY).maxDeliveries(Integer.MAX_VALUE).open();
        shortLived = new ShortLivedStructures(client);
        subscriptions = maps.subList(2, MAPS).stream().map(map -> EventOrder.follow(map,
                (key, value) -> value == null ? -1 : Payload.version(key, value), wrong -> wrongEvent = wrong)).toList();
    }

    static boolean mayBeEvicted(long key) {
        return key % MAPS == MAPS - 1;
    }

    OptionalLong run(int thread, Verb verb, long[] arguments) throws InterruptedException {
        return switch (verb) {
            case SET -> nothing(() -> set(arguments[0], arguments[1], (int) arguments[2]));
            case DELETE -> nothing(() -> mapOf(arguments[0]).delete(arguments[0]));
            case GET -> get(arguments[0]);
            case INCREMENT -> OptionalLong.of(increment(arguments[0], (int) arguments[1]));
            case PUT -> nothing(() -> put(arguments[0], (int) arguments[1]));
            case RECEIVE -> receive(thread);
            case ACKNOWLEDGE -> OptionalLong.of(Objects.requireNonNull(received.getAndSet(thread, null)).getAsBoolean() ? 1 : 0);
            case CYCLE -> nothing(() -> shortLived.cycle(arguments[0], (int) arguments[1], (int) arguments[2]));
            case DESTROY -> nothing(() -> shortLived.destroyIfPresent(arguments[0]));
            case REMOVE_COUNTERS -> OptionalLong.of(removeCounters());
        };
    }

    private static OptionalLong nothing(Runnable operation) {
        operation.run();
        return NOTHING;
    }

    private RemoteHashMap<Long, byte[]> mapOf(long key) {
        return maps.get((int) (key % MAPS));
    }

    private void set(long key, long version, int bytes) {
        if (!losesWrites || (key + version) % LOSS_PERIOD != 0) {
            mapOf(key).set(key, Payload.of(key, version, bytes));
        }
    }

    private OptionalLong get(long key) {
        if (wrongEvent != null) {
            throw new IllegalStateException(wrongEvent);
        }
        Preconditions.checkState(subscriptions.stream().allMatch(Subscription::isActive), "a subscription has ended");
        Preconditions.checkState(!mayBeEvicted(key) || cache.stats().bytes() <= CACHE_BYTES, "the cache exceeds its bound");
        byte[] value = mapOf(key).get(key);
        return value == null ? NOTHING : OptionalLong.of(Payload.version(key, value));
    }

    private long increment(long counter, int component) {
        byte[] one = ByteBuffer.allocate(Plan.DRIVERS * Long.BYTES).putLong(component * Long.BYTES, 1).array();
        byte[] sum = Objects.requireNonNull(counters.merge(counter, one, Operations::add));
        return ByteBuffer.wrap(sum).getLong(component * Long.BYTES);
    }

    private static byte[] add(byte[] left, byte[] right) {
        ByteBuffer sum = ByteBuffer.allocate(left.length);
        for (int at = 0; at < left.length; at += Long.BYTES) {
            sum.putLong(ByteBuffer.wrap(left).getLong(at) + ByteBuffer.wrap(right).getLong(at));
        }
        return sum.array();
    }

    private void put(long element, int bytes) {
        if (element % 2 == 0) {
            queue.add(Payload.of(QUEUE_OWNER, element, bytes));
        } else {
            work.add(Payload.of(QUEUE_OWNER, element, bytes), JOB_DELAY);
        }
    }

    private OptionalLong receive(int thread) throws InterruptedException {
        Job<byte[]> job = work.receive(Duration.ZERO);
        if (job != null) {
            received.set(thread, job::acknowledge);
            return OptionalLong.of(Payload.version(QUEUE_OWNER, job.value()));
        }
        // Long enough to end up waiting at the node.
        Delivery<byte[]> delivery = queue.receive(Duration.ofMillis(20));
        received.set(thread, delivery == null ? null : delivery::acknowledge);
        return delivery == null ? NOTHING : OptionalLong.of(Payload.version(QUEUE_OWNER, delivery.value()));
    }

    private long removeCounters() {
        for (long counter = 0; counter < Plan.COUNTERS; counter++) {
            counters.delete(counter);
        }
        // It iterates, because size() may be off after a client has died.
        long left = 0;
        for (RemoteHashMap<Long, byte[]> map : Stream.concat(maps.stream(), Stream.of(counters)).toList()) {
            for (Long _ : map.keySet()) {
                left++;
            }
        }
        return left;
    }
}
