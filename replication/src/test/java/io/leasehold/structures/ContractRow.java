package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Longs;
import io.leasehold.replication.Ledger;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// One kind of structure on one backing, as [StructureContractTest] uses it.
///
/// @param setting what its timeouts advise to raise
record ContractRow(String type, Backing backing, String setting, Opening opening) {
    enum Backing { NODE, CLUSTER, REPLICATED }

    interface Opening {
        /// Opens it, with `codec` if its kind takes one.
        Opened open(Leasehold client, String name, Codec<byte[]> codec);
    }

    /// @param write changes it at the node
    /// @param update runs its argument between each read and write of an update; `null` if the kind has none
    /// @param async starts a read; `null` if the kind has no futures
    record Opened(AutoCloseable handle, Runnable write, Consumer<Runnable> update, Supplier<CompletableFuture<?>> async) {
        Opened(AutoCloseable handle, Runnable write) {
            this(handle, write, null, null);
        }

        static Opened of(RemoteHashMap<Integer, byte[]> map) {
            return new Opened(map, () -> map.put(1, newValue()), rival -> map.compute(1, (_, _) -> {
                rival.run();
                return new byte[0];
            }), () -> map.async().get(1));
        }
    }

    private static final AtomicLong VALUES = new AtomicLong();

    private static byte[] newValue() {
        return Longs.toByteArray(VALUES.incrementAndGet());
    }

    static Stream<ContractRow> all() {
        return Stream.of(Backing.values()).flatMap(ContractRow::on);
    }

    static Stream<ContractRow> on(Backing backing) {
        boolean replicates = backing == Backing.REPLICATED;
        return Stream.concat(Stream.of(new ContractRow("map", backing, "MapOptions.timeout", (client, name, codec) -> {
            var builder = client.map(name, Codec.INT, codec);
            return Opened.of((replicates ? builder.replicas(1) : builder).open());
        }), new ContractRow("queue", backing, "QueueOptions.timeout", (client, name, codec) -> {
            var builder = client.queue(name, codec).timeout(TimeLimit.DEFAULT.length());
            var queue = (replicates ? builder.replicas(1) : builder).open();
            return new Opened(queue, () -> queue.offer(newValue()), null, () -> queue.async().poll());
        }), new ContractRow("work-queue", backing, "WorkQueueBuilder.timeout", (client, name, codec) -> {
            var queue = (replicates ? client.workQueue(name, codec).replicas(1) : client.workQueue(name, codec)).open();
            return new Opened(queue, () -> queue.add(newValue()));
        }), new ContractRow("counter", backing, "CounterBuilder.timeout", (client, name, _) ->
            counter(replicates ? client.counter(name).replicas(1) : client.counter(name))
        ), new ContractRow("lock", backing, "LockBuilder.timeout", (client, name, _) -> {
            RemoteLock lock = client.lockBuilder(name).open();
            return new Opened(lock, () -> {
                lock.lock();
                try {
                    assertThat(lock.token()).isPositive();
                } finally {
                    lock.unlock();
                }
            });
        }), new ContractRow("semaphore", backing, "SemaphoreBuilder.timeout", (client, name, _) -> {
            RemoteSemaphore semaphore = client.semaphore(name).permits(100).open();
            return new Opened(semaphore, () -> semaphore.tryAcquire().close());
        }), new ContractRow("election", backing, "ElectionBuilder.timeout", (client, name, codec) -> {
            var election = client.election(name, codec).open();
            return new Opened(election, () -> election.join(newValue()).close());
        })), Stream.concat(machines(backing), replicates ? replicatedOnly() : unreplicatedOnly(backing)));
    }

    private static <H> H open(ObjectBuilder<H> builder, Backing backing) {
        return (backing == Backing.REPLICATED ? builder.replicas(1) : builder).open();
    }

    private static Stream<ContractRow> machines(Backing backing) {
        return Stream.of(new ContractRow("sorted-map", backing, "ObjectBuilder.timeout", (client, name, codec) -> {
            var map = open(client.sortedMap(name, KeyOrder.LONG, codec), backing);
            return new Opened(map, () -> map.put(1L, newValue()), rival -> map.compute(1L, (_, _) -> {
                rival.run();
                return new byte[0];
            }), null);
        }), new ContractRow("object", backing, "ObjectBuilder.timeout", (client, name, _) -> {
            var object = open(client.object(name, new Ledger()), backing);
            return new Opened(object, () -> object.apply(Ledger.Step.of(Ledger.Verb.MIX, 0)), null,
                    () -> object.applyAsync(Ledger.Step.of(Ledger.Verb.READ, 0)));
        }), new ContractRow("priority-queue", backing, "ObjectBuilder.timeout", (client, name, codec) -> {
            var queue = open(client.priorityQueue(name, codec), backing);
            return new Opened(queue, () -> queue.insert(newValue(), 1));
        }), new ContractRow("topic", backing, "ObjectBuilder.timeout", (client, name, codec) -> {
            var topic = (backing == Backing.REPLICATED ? client.topic(name, codec).replicas(1) : client.topic(name, codec)).open();
            return new Opened(topic, () -> topic.publish(newValue()), null, () -> topic.async().publish(newValue()));
        }), new ContractRow("rate-limiter", backing, "RateLimiterBuilder.timeout", (client, name, codec) -> {
            var builder = client.rateLimiter(name, codec).rate(5, Duration.ofHours(1));
            var limiter = (backing == Backing.REPLICATED ? builder.replicas(1) : builder).open();
            return new Opened(limiter, () -> limiter.tryAcquire(newValue()), null, () -> limiter.async().tryAcquire(newValue()));
        }), new ContractRow("graph", backing, "ObjectBuilder.timeout", (client, name, codec) -> {
            var graph = open(client.graph(name, codec), backing);
            return new Opened(graph, () -> graph.addEdge(newValue(), newValue()));
        }));
    }

    private static Stream<ContractRow> replicatedOnly() {
        return Stream.of(new ContractRow("memory", Backing.REPLICATED, "MemoryBuilder.timeout", (client, name, _) -> {
            var memory = client.memory(name, 64).replicas(1).open();
            return new Opened(memory, () -> memory.fetchAndAdd(0, 1));
        }), new ContractRow("replicated-arena", Backing.REPLICATED, "ArenaBuilder.timeout",
                (client, name, _) -> arena(client.arena(name).replicas(1))));
    }

    private static Opened counter(CounterBuilder builder) {
        RemoteAtomicLong counter = builder.open();
        return new Opened(counter, counter::incrementAndGet, rival -> counter.getAndUpdate(_ -> {
            rival.run();
            return -1;
        }), null);
    }

    private static Opened arena(ArenaBuilder builder) {
        RemoteArena arena = builder.residentBytes(64 << 10).open();
        return new Opened(arena, () -> {
            arena.setRoot(arena.root() == 0 ? arena.malloc(Long.BYTES) : arena.root());
            arena.putLong(arena.root(), VALUES.incrementAndGet());
            arena.flush();
        });
    }

    private static Stream<ContractRow> unreplicatedOnly(Backing backing) {
        return Stream.of(new ContractRow("flag", backing, "Flag.timeout", (client, name, _) -> {
            var flag = FlagType.TYPE.open(client.opener, name);
            return new Opened(flag::close, () -> flag.get().raise());
        }), new ContractRow("cache", backing, "MapOptions.timeout", (client, name, codec) ->
            Opened.of(client.cache(name, Codec.INT, codec).failIfLost().open().asMap())),
                new ContractRow("counter", backing, "CounterBuilder.timeout",
                        (client, name, _) -> counter(client.counter(name).path(AccessPath.ONE_SIDED))),
                new ContractRow("arena", backing, "ArenaBuilder.timeout", (client, name, _) -> arena(client.arena(name))));
    }

    Opened open(Leasehold client, String name) {
        return opening.open(client, name, Codec.BYTES);
    }

    boolean is(String... types) {
        return List.of(types).contains(type);
    }

    @Override
    public String toString() {
        return type + " on " + backing;
    }
}
