package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import com.google.common.collect.Maps;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testkit.RunSeed;
import io.leasehold.testsupport.Tier;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Once a change of a key has returned, no reader gets an older value.
@Timeout(600)
@Tag("system")
final class CacheInvalidationTest implements RunSeed.Reported {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final int KEYS = 48;

    /// Tells the cache that the source has a new version of a key.
    private interface Way {
        void change(RemoteCache<Integer, Long> cache, Integer key, Long version);
    }

    private static final List<Way> WAYS = List.of(
            (cache, key, _) -> cache.remove(key),
            (cache, _, _) -> cache.clear(),
            (cache, key, _) -> cache.asMap().remove(key),
            (cache, key, _) -> cache.asMap().async().remove(key).join(),
            (cache, key, _) -> cache.asMap().removeAll(List.of(key, KEYS)),
            (cache, key, _) -> cache.asMap().compute(key, (_, _) -> null),
            (cache, key, _) -> cache.asMap().computeIfPresent(key, (_, _) -> null),
            (cache, key, _) -> cache.asMap().keySet().remove(key),
            (cache, key, _) -> cache.asMap().keySet().removeAll(Set.of(key)),
            (cache, key, _) -> cache.asMap().keySet().removeIf(key::equals),
            (cache, _, _) -> cache.asMap().keySet().retainAll(Set.of(KEYS)),
            (cache, key, _) -> cache.asMap().entrySet().removeIf(entry -> entry.getKey().equals(key)),
            (cache, _, version) -> cache.asMap().values().removeIf(value -> value < version),
            (cache, _, _) -> cache.asMap().clear(),
            (cache, _, _) -> cache.asMap().keySet().clear(),
            (cache, _, _) -> cache.asMap().values().clear(),
            (cache, _, _) -> cache.asMap().entrySet().clear(),
            RemoteCache::put,
            (cache, key, version) -> cache.put(key, version, LONG),
            (cache, key, version) -> cache.asMap().put(key, version),
            (cache, key, version) -> cache.asMap().async().put(key, version).join(),
            (cache, key, version) -> cache.asMap().putAll(Map.of(key, version)),
            (cache, key, version) -> cache.asMap().compute(key, (_, _) -> version),
            (cache, key, version) -> cache.asMap().merge(key, version, Math::max),
            (cache, key, version) -> {
                if (cache.asMap().putIfAbsent(key, version) != null && cache.asMap().replace(key, version) == null) {
                    cache.remove(key);
                }
            });

    @AutoClose
    private final TestCluster cluster = TestCluster.inMemory(0);

    private static CacheBuilder<Integer, Long> versions(Leasehold client) {
        return client.cache("c", Codec.INT, Codec.LONG).timeout(LONG);
    }

    @ParameterizedTest
    @CsvSource({"1, TCP", "2, SHARED_MEMORY"})
    void eachWayEndsALoad_andEmptiesTheNearCache(int nodes, Link link) {
        cluster.over(link);
        int[] numbers = IntStream.range(0, nodes).toArray();
        cluster.start(numbers);
        var cache = versions(cluster.client(numbers)).nearCache(NearCache.within(Duration.ofDays(1), 100)).open();
        for (Way way : WAYS) {
            List<Runnable> fillers = List.of(() -> cache.get(1, _ -> staleAfter(way, cache)),
                    () -> cache.getAll(List.of(1), _ -> Map.of(1, staleAfter(way, cache))), () -> {
                        cache.put(1, 1L);
                        assertThat(List.of(cache.get(1), cache.get(1))).containsOnly(1L);
                        way.change(cache, 1, 2L);
                    });
            for (Runnable filler : fillers) {
                cache.remove(1);
                filler.run();
                assertThat(cache.get(1)).as("way %d, filler %d", WAYS.indexOf(way), fillers.indexOf(filler)).isIn(null, 2L);
            }
        }
    }

    private static Long staleAfter(Way way, RemoteCache<Integer, Long> cache) {
        way.change(cache, 1, 2L);
        return 1L;
    }

    @Test
    void computeIfAbsent_storesNoValueFromBeforeARemoval_howeverManyLoadsItHasWaitedFor() throws Exception {
        cluster.start(0);
        RemoteCache<Integer, Long> cache = versions(cluster.client(0)).open();
        AtomicLong version = new AtomicLong();
        FutureTask<Long> computed = new FutureTask<>(() -> cache.asMap().computeIfAbsent(1, _ -> {
            long read = version.getAndIncrement();
            if (read == 0) {
                cache.remove(1);
            }
            return Math.min(read, 1);
        }));
        Thread waiter = Thread.ofPlatform().unstarted(computed);
        Runnable cancel = () -> { };
        for (int round = 0; round < 8; round++) {
            cache.remove(1);
            Runnable next = beginLoad(cache);
            cancel.run();
            cancel = next;
            if (round == 0) {
                waiter.start();
            }
            Await.until(LONG, "the call waits for the load", () -> computed.isDone()
                    || Arrays.stream(waiter.getStackTrace()).anyMatch(frame -> frame.getClassName().endsWith(".Flight")));
        }
        cancel.run();
        assertThat(computed.get()).isEqualTo(1);
        // If the call has won a claim early, a later round has removed its value.
        assertThat(cache.get(1)).isIn(null, 1L);
    }

    @Test
    void computeIfAbsent_storesNoValueFromBeforeARemoval_whenTheNodeHasNoRoomForItsClaim() throws Exception {
        cluster.start(0);
        RemoteCache<Integer, Long> cache = versions(cluster.client(0)).open();
        AtomicLong version = new AtomicLong();
        FutureTask<Long> computed = new FutureTask<>(() -> cache.asMap().computeIfAbsent(-1, _ -> {
            if (version.get() == 0) {
                cache.remove(-1);
            }
            return version.getAndIncrement();
        }));
        assertThat(cache.getAll(IntStream.range(0, 1 << 17).boxed().toList(), _ -> {
            Thread waiter = Thread.ofPlatform().start(computed);
            Await.until(LONG, "the call waits for room", () -> computed.isDone()
                    || Arrays.stream(waiter.getStackTrace()).anyMatch(frame -> frame.getMethodName().equals("backOff")));
            return Map.of();
        })).isEmpty();
        assertThat(computed.get()).isEqualTo(1);
        assertThat(cache.get(-1)).isEqualTo(1);
    }

    /// Returns once the load has the claim on key 1. The result cancels the load, which leaves its waiters without an outcome.
    private static Runnable beginLoad(RemoteCache<Integer, Long> cache) {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<Void> end = new CompletableFuture<>();
        CompletableFuture<Long> load = CompletableFuture.supplyAsync(() -> cache.get(1, _ -> {
            begun.complete(null);
            end.join();
            throw new IllegalStateException(new InterruptedException());
        }), Thread.ofPlatform()::start);
        CompletableFuture.anyOf(begun, load).join();
        return () -> {
            end.complete(null);
            load.exceptionally(_ -> 0L).join();
        };
    }

    /// @param floors for each key, the version below which the handle must return none
    private record Handle(RemoteCache<Integer, Long> cache, AtomicLongArray floors, boolean mayLag) {
        Handle(CacheBuilder<Integer, Long> builder, boolean mayLag) {
            this(builder.open(), new AtomicLongArray(KEYS), mayLag);
        }
    }

    private final AtomicLongArray source = new AtomicLongArray(KEYS);
    private final AtomicLong reads = new AtomicLong();
    private final AtomicLong changes = new AtomicLong();

    @Test
    void noReadIsStale_underAllWaysWithLoadsEvictionsMovesAndNearCaches() throws Exception {
        cluster.start(0, 1, 2);
        Leasehold one = cluster.client(0, 1, 2);
        Leasehold other = cluster.client(0, 1, 2);
        // A small cache would have one partition.
        versions(one).maximumSize(3000).open().close();
        List<Handle> handles = List.of(new Handle(versions(one).maximumSize(6).path(AccessPath.CALLS), false),
                new Handle(versions(one).nearCache(NearCache.within(Duration.ofDays(1), KEYS)), true),
                new Handle(versions(other).nearCache(NearCache.validated(KEYS)).path(AccessPath.ONE_SIDED), false),
                new Handle(versions(other).refreshAfterWrite(Duration.ofMillis(1)), false));
        AtomicBoolean isOver = new AtomicBoolean();
        long evictions = 0;
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<?>> users = IntStream.range(0, 8).<Future<?>>mapToObj(user -> threads.submit(() -> {
                Random random = new Random(RunSeed.value() + user);
                while (!isOver.get()) {
                    int key = random.nextInt(random.nextBoolean() ? 4 : KEYS);
                    Handle handle = handles.get(random.nextInt(handles.size()));
                    if (user < 2) {
                        // Each key has one writer.
                        change(key / 2 * 2 + user, handle, WAYS.get(random.nextInt(WAYS.size())), handles);
                    } else {
                        read(key, handle, random);
                    }
                }
            })).toList();
            try {
                for (int round = 0; round < Tier.of(2, 12); round++) {
                    awaitProgress(users);
                    evictions += handles.getFirst().cache.stats().evictions();
                    cluster.operator(0, 1, 2).drain(round % 3, false);
                    awaitProgress(users);
                    cluster.stop(round % 3);
                    cluster.start(round % 3);
                    cluster.operator(0, 1, 2).rebalance();
                }
            } finally {
                isOver.set(true);
            }
            for (Future<?> user : users) {
                user.get();
            }
        }
        assertThat(evictions).isPositive();
    }

    private void awaitProgress(List<Future<?>> users) {
        long wantedReads = reads.get() + 1000;
        long wantedChanges = changes.get() + 2L * WAYS.size();
        Await.until(LONG, "the users go on",
                () -> users.stream().anyMatch(Future::isDone) || (reads.get() > wantedReads && changes.get() > wantedChanges));
    }

    private void change(int key, Handle through, Way way, List<Handle> handles) {
        long version = changes.incrementAndGet();
        source.set(key, version);
        way.change(through.cache, key, version);
        handles.stream().filter(handle -> !handle.mayLag || handle.equals(through)).forEach(handle -> handle.floors.set(key, version));
    }

    private void read(int key, Handle handle, Random random) {
        long pauseNanos = random.nextInt(5_000_000);
        Function<Integer, Long> loader = missing -> {
            long version = source.get(missing);
            LockSupport.parkNanos(pauseNanos);
            return version;
        };
        long floor = handle.floors.get(key);
        int way = random.nextInt(7);
        Long version = switch (way) {
            case 0 -> handle.cache.get(key);
            case 1 -> handle.cache.asMap().getAll(List.of(key)).get(key);
            case 2 -> handle.cache.asMap().async().get(key).join();
            case 3 -> handle.cache.asMap().computeIfAbsent(key, loader);
            case 4 -> handle.cache.getAll(List.of(key, (key + 1) % KEYS), keys -> Maps.toMap(keys, loader::apply)).get(key);
            default -> handle.cache.get(key, loader);
        };
        assertThat(version == null && way < 3 ? floor : version).as("seed %d: read %d of key %d", RunSeed.value(), way, key)
                .isGreaterThanOrEqualTo(floor);
        reads.incrementAndGet();
    }
}
