package io.leasehold.structures.internal.client.map.async;

import io.leasehold.structures.NearCache;
import io.leasehold.structures.internal.client.async.AcceptedWork;
import io.leasehold.structures.internal.client.async.AsyncOperation;
import io.leasehold.structures.internal.client.async.AsyncOperation.Kind;
import io.leasehold.structures.internal.client.async.AsyncWorkers;
import io.leasehold.structures.internal.client.async.Completions;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.onesided.MapDriver;
import io.leasehold.structures.internal.client.map.state.MapCodecs;
import io.leasehold.structures.internal.client.map.store.HotKeys;
import io.leasehold.structures.internal.client.map.store.MapStore;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs the asynchronous operations of a map's handle, in the order of their admission for each key. Thread-safe.
///
/// Each key with pending operations has a line, of which only the front is in flight. So batches share no key, and neither a store's order
/// within one nor its retries can let an operation overtake another. The lines whose front is a change gather for their partition, and
/// whatever has gathered leaves as one batch. The monitor of the [AcceptedWork] guards all of this.
public final class MapPipeline<K, V> {
    /// The batches of a partition that are in flight together.
    private static final int SENDERS_MAX = 4;
    private static final int OPERATIONS_MAX = 1024;

    private final AcceptedWork work;
    private final AsyncWorkers workers;
    private final Supplier<MapStore<K, V>> store;
    private final HotKeys<K, V> hotKeys;
    private final MapCodecs<K, V> codecs;
    private final boolean hasEvents;
    private final int readsMax;
    /// Unlike `store`, it does not fail after a close.
    private final ToIntFunction<byte[]> partitioner;
    private final List<Partition> partitions;
    private final Map<KeyLine<K, V>, KeyLine<K, V>> lines = new HashMap<>();

    private final class Partition {
        final Queue<KeyLine<K, V>> ready = new ArrayDeque<>();
        int senders;
        /// Whether a sender is about to take what is ready.
        boolean isClaimed;
    }

    /// @param store must keep the handle reachable, so that its client finds it at a close
    public MapPipeline(AcceptedWork work, Supplier<MapStore<K, V>> store, HotKeys<K, V> hotKeys) {
        this.work = work;
        this.store = store;
        this.hotKeys = hotKeys;
        workers = new AsyncWorkers(work);
        codecs = store.get().codecs();
        hasEvents = store.get().hasEvents();
        // Beside a near cache, the values that the writes of a batch return are on the heap at once.
        readsMax = store.get().loadsAll() && store.get().options().nearCache() instanceof NearCache.None ? OPERATIONS_MAX
                : MapDriver.BATCH_KEYS;
        partitioner = store.get()::partitionOf;
        partitions = Stream.generate(Partition::new).limit(store.get().partitions()).toList();
    }

    /// Issues a change. As the other methods, it throws only before its admission.
    public <T extends @Nullable Object> CompletableFuture<T> change(K key, Change<V> change, Function<Change<V>, T> result, boolean waits) {
        KeyLine<K, V> line = KeyLine.of(key, change.keyBytes(codecs.keys(), key));
        MemorySegment expected = change.expectedBytes();
        long bytes = (change.kind().hasValue() ? change.valueBytes().length : 0) + (expected == null ? 0 : expected.byteSize());
        AsyncOperation<T> operation = new AsyncOperation<>(change.writes() ? Kind.WRITE : Kind.READ, line.key.length + bytes);
        return issue(line, new KeyTurn.OfChange<>(operation, key, change, result), operation, waits);
    }

    /// Issues a remapping.
    ///
    /// @param argument a value that `function` keeps
    public CompletableFuture<@Nullable V> remap(String name, K key, @Nullable V argument, UnaryOperator<@Nullable V> function,
            boolean waits) {
        KeyLine<K, V> line = KeyLine.of(key, ArrayCodec.view(codecs.keys(), key));
        AsyncOperation<@Nullable V> operation =
                new AsyncOperation<>(Kind.WRITE, line.key.length + (argument == null ? 0L : codecs.values().encodedBytes(argument)));
        return issue(line, new KeyTurn.OfRemapping<>(operation, name, key, function), operation, waits);
    }

    private <T extends @Nullable Object> CompletableFuture<T> issue(KeyLine<K, V> line, KeyTurn<K, V> turn, AsyncOperation<T> operation,
            boolean waits) {
        synchronized (work) {
            if (work.admit(operation, waits)) {
                KeyLine<K, V> _ = enqueue(line, turn);
            }
        }
        return operation.future();
    }

    /// Issues an operation that runs by itself, after all earlier ones on its keys and before all later ones.
    ///
    /// @param values those that `step` keeps
    public <T extends @Nullable Object> CompletableFuture<T> alone(Kind kind, Collection<? extends K> keys, Collection<? extends V> values,
            Supplier<T> step, boolean waits) {
        Set<KeyLine<K, V>> wanted = HashSet.newHashSet(keys.size());
        long bytes = 0;
        for (K key : keys) {
            KeyLine<K, V> line = KeyLine.of(key, ArrayCodec.view(codecs.keys(), Objects.requireNonNull(key, "key")));
            bytes += wanted.add(line) ? KeyLine.OVERHEAD_BYTES + line.key.length : 0;
        }
        for (V value : values) {
            bytes += codecs.values().encodedBytes(Objects.requireNonNull(value, "value"));
        }
        AsyncOperation<T> operation = new AsyncOperation<>(kind, bytes);
        synchronized (work) {
            if (work.admit(operation, waits)) {
                enqueueAlone(operation, wanted, step);
            }
        }
        return operation.future();
    }

    /// It joins all its lines in one step, so no two such operations can wait for each other.
    private <T extends @Nullable Object> void enqueueAlone(AsyncOperation<T> operation, Set<KeyLine<K, V>> wanted, Supplier<T> step) {
        List<KeyLine<K, V>> joined = new ArrayList<>(wanted.size());
        AsyncWorkers.Job job = workers.jobOf(operation, step,
                completions -> joined.forEach(line -> release(line, operation.isInDoubt() ? operation.failure() : null, completions)));
        KeyTurn<K, V> turn = new KeyTurn.OfJob<>(operation, job, new AtomicInteger(wanted.size()));
        wanted.forEach(line -> joined.add(enqueue(line, turn)));
        if (wanted.isEmpty()) {
            workers.start(job);
        }
    }

    private KeyLine<K, V> enqueue(KeyLine<K, V> fresh, KeyTurn<K, V> turn) {
        KeyLine<K, V> known = lines.putIfAbsent(fresh, fresh);
        if (known != null) {
            known.add(turn);
            return known;
        }
        fresh.add(turn);
        advance(fresh);
        return fresh;
    }

    /// Goes on with a line whose front has ended.
    private void release(KeyLine<K, V> line, @Nullable Throwable doubt, Completions completions) {
        if (doubt != null) {
            line.forEach(turn -> {
                if (turn.operation().writes()) {
                    work.failUnbegun(turn.operation(), () -> work.behindDoubt(doubt), completions);
                }
            });
        }
        advance(line);
    }

    private void advance(KeyLine<K, V> line) {
        switch (line.first()) {
            case null -> lines.remove(line);
            case KeyTurn.OfChange<K, V, ?> _ -> {
                Partition partition = partitionOf(line);
                partition.ready.add(line);
                wake(partition);
            }
            case KeyTurn.OfRemapping<K, V> _ -> workers.start(remappingsOf(line));
            case KeyTurn.OfJob<K, V> turn -> {
                line.removeFirst();
                if (turn.missing().decrementAndGet() == 0) {
                    workers.start(turn.job());
                }
            }
        }
    }

    /// A map that has been created again may have other partitions, which costs only speed.
    private Partition partitionOf(KeyLine<K, V> line) {
        return partitions.get(partitions.size() == 1 ? 0 : partitioner.applyAsInt(line.key) % partitions.size());
    }

    private AsyncWorkers.Job remappingsOf(KeyLine<K, V> line) {
        RemappingRun<K, V> run = new RemappingRun<>(work, hotKeys, codecs.values());
        return new AsyncWorkers.Job() {
            @Override
            public void run() {
                run.run(line);
            }

            @Override
            public void end(Completions completions) {
                release(line, run.end(completions), completions);
            }
        };
    }

    private void wake(Partition partition) {
        if (!partition.isClaimed && partition.senders < SENDERS_MAX && isWorthASender(partition)) {
            partition.isClaimed = true;
            partition.senders++;
            AcceptedWork.startSender(() -> send(partition));
        }
    }

    /// The second sender keeps a slow batch from holding up other keys. Any further one is only for throughput.
    private boolean isWorthASender(Partition partition) {
        return partition.ready.size() >= (partition.senders < 2 ? 1 : OPERATIONS_MAX / SENDERS_MAX);
    }

    private void send(Partition partition) {
        while (true) {
            ChangeBatch<K, V> batch;
            Completions completions;
            synchronized (work) {
                int expected = Math.min(partition.ready.size(), OPERATIONS_MAX);
                batch = new ChangeBatch<>(work, hasEvents, expected);
                completions = new Completions(work, expected);
                fill(batch, partition, completions);
            }
            batch.run(store);
            boolean goesOn;
            synchronized (work) {
                goesOn = finish(batch, partition, completions);
            }
            if (!goesOn) {
                completions.run();
                return;
            }
            completions.start();
        }
    }

    private void fill(ChangeBatch<K, V> batch, Partition partition, Completions completions) {
        while (!partition.ready.isEmpty() && batch.bytes() < AcceptedWork.BATCH_FULL_BYTES) {
            KeyLine<K, V> line = partition.ready.element();
            boolean reads = batch.reads() || (line.first() instanceof KeyTurn.OfChange<K, V, ?> turn && turn.change().readsValue());
            int room = (reads ? readsMax : OPERATIONS_MAX) - batch.operations();
            if (room <= 0) {
                break;
            }
            partition.ready.remove();
            if (!batch.tryTake(line, room, completions)) {
                advance(line);
            }
        }
        partition.isClaimed = false;
        wake(partition);
    }

    /// Returns whether the sender has claimed the next batch.
    private boolean finish(ChangeBatch<K, V> batch, Partition partition, Completions completions) {
        boolean wasClaimed = partition.isClaimed;
        partition.isClaimed = true;
        batch.end(completions, (line, doubt) -> release(line, doubt, completions));
        boolean goesOn = !wasClaimed && !partition.ready.isEmpty();
        partition.isClaimed = wasClaimed || goesOn;
        partition.senders -= goesOn ? 0 : 1;
        return goesOn;
    }
}
