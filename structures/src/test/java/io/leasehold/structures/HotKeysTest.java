package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testsupport.Tier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Threads of a handle that update one key.
@Timeout(120)
final class HotKeysTest {
    private static final String KEY = "hot";
    private static final int THREADS = 12;
    private static final int EACH = Tier.of(100, 3_000);

    private static RemoteHashMap<String, Long> map(TestCluster deployment) {
        return RemoteHashMap.open(deployment.session(Clusters.WRITER), "map", Codec.UTF_8, Codec.LONG,
                MapOptions.defaults().withTimeout(Duration.ofSeconds(60)));
    }

    /// Returns what all calls of `update` returned. It gets the thread's number.
    private static <T> List<T> inThreads(IntFunction<T> update) throws Exception {
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<T> results = new ArrayList<>();
            for (Future<List<T>> thread : threads.invokeAll(IntStream.range(0, THREADS)
                    .<Callable<List<T>>>mapToObj(number -> () -> Stream.generate(() -> update.apply(number)).limit(EACH).toList())
                    .toList())) {
                results.addAll(thread.get());
            }
            return results;
        }
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.structures.Clusters#shapes")
    void eachMergeOfTwoClientsCountsOnce_andRunsOnItsCallersThread(int nodes, Link link) throws Exception {
        try (TestCluster deployment = Clusters.start(nodes, link); var first = map(deployment); var second = map(deployment)) {
            Set<Thread> foreign = ConcurrentHashMap.newKeySet();
            List<Long> counts = inThreads(number -> {
                Thread caller = Thread.currentThread();
                return (number % 2 == 0 ? first : second).merge(KEY, 1L, (count, one) -> {
                    if (!Thread.currentThread().equals(caller)) {
                        foreign.add(caller);
                    }
                    return count + one;
                });
            });
            assertThat(counts.stream().sorted().toList()).isEqualTo(LongStream.rangeClosed(1, (long) THREADS * EACH).boxed().toList());
            assertThat(foreign).isEmpty();
        }
    }

    @Test
    void updatesShareWrites() throws Exception {
        try (TestCluster deployment = Clusters.start(1, Link.TCP); var map = map(deployment)) {
            long before = deployment.roundTrips();

            inThreads(_ -> map.merge(KEY, 1L, Long::sum));

            // An update alone takes two round trips at least.
            assertThat(deployment.roundTrips() - before).isLessThan(2L * THREADS * EACH);
        }
    }

    @Test
    void groupsInsertAndRemove_besideOtherWriters() throws Exception {
        try (TestCluster deployment = Clusters.start(1, Link.TCP); var map = map(deployment)) {
            // Each compute adds one, and pays five out when the entry has as many. One thread takes out whatever is there.
            List<Long> paid = inThreads(number -> {
                if (number == 0) {
                    return Objects.requireNonNullElse(map.remove(KEY), 0L);
                }
                return map.compute(KEY, (_, count) -> count == null ? Long.valueOf(1) : count == 4 ? null : Long.valueOf(count + 1)) == null
                        ? 5L : 0L;
            });
            assertThat(paid.stream().mapToLong(Long::longValue).sum() + map.getOrDefault(KEY, 0L)).isEqualTo((THREADS - 1L) * EACH);
            assertThat(map.size()).isEqualTo(map.containsKey(KEY) ? 1 : 0);
        }
    }

    @Test
    void aFunctionThatThrowsFailsOnlyItsOwnCall() throws Exception {
        try (TestCluster deployment = Clusters.start(1, Link.TCP); var map = map(deployment)) {
            map.put(KEY, 0L);
            inThreads(number -> number > 0 ? map.merge(KEY, 1L, Long::sum)
                    : assertThatThrownBy(() -> map.merge(KEY, 0L, Math::floorDiv)).isInstanceOf(ArithmeticException.class));
            assertThat(map.get(KEY)).isEqualTo((THREADS - 1L) * EACH);
        }
    }

    @Test
    void aFunctionMayWaitForAnotherUpdateOfItsKey() {
        try (TestCluster deployment = Clusters.start(1, Link.TCP); var map = map(deployment)) {
            map.put(KEY, 1L);
            assertThat(map.compute(KEY, (_, count) -> {
                if (count == 1) {
                    CompletableFuture.runAsync(() -> map.merge(KEY, 10L, Long::sum)).join();
                }
                return count * 2;
            })).isEqualTo(22);
        }
    }
}
