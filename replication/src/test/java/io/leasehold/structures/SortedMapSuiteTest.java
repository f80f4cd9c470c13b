package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.testing.ConcurrentNavigableMapTestSuiteBuilder;
import com.google.common.collect.testing.TestStringSortedMapGenerator;
import com.google.common.collect.testing.features.CollectionFeature;
import com.google.common.collect.testing.features.CollectionSize;
import com.google.common.collect.testing.features.MapFeature;
import io.leasehold.rig.TestCluster;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import junit.framework.TestCase;
import junit.framework.TestSuite;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guava's suite for a `ConcurrentNavigableMap`, on three durable nodes. It has no suppressions.
///
/// A write waits for a sync, so many threads run the tests, each on a map of its own, and their writes share log entries.
@Tag("long")
@Timeout(1800)
final class SortedMapSuiteTest {
    private static final int THREADS = 256;

    private final Queue<RemoteSortedMap<String, String>> unused = new ConcurrentLinkedQueue<>();
    private final ThreadLocal<RemoteSortedMap<String, String>> own = ThreadLocal.withInitial(unused::remove);

    private TestSuite suite() {
        return ConcurrentNavigableMapTestSuiteBuilder.using(new TestStringSortedMapGenerator() {
            @Override
            protected SortedMap<String, String> create(Map.Entry<String, String>[] entries) {
                Map<String, String> wanted = new HashMap<>();
                Stream.of(entries).forEach(entry -> wanted.put(entry.getKey(), entry.getValue()));
                return filled(own.get(), wanted);
            }
        }).named("RemoteSortedMap").withFeatures(MapFeature.GENERAL_PURPOSE, CollectionFeature.SUPPORTS_ITERATOR_REMOVE,
                CollectionFeature.KNOWN_ORDER, CollectionSize.ANY).createTestSuite();
    }

    /// Most tests leave the map nearly as the next one wants it, and a read costs less than a write.
    private static SortedMap<String, String> filled(RemoteSortedMap<String, String> map, Map<String, String> wanted) {
        Map<String, String> found = new HashMap<>();
        map.forEach(found::put);
        if (!wanted.keySet().containsAll(found.keySet())) {
            map.clear();
            found.clear();
        }
        if (!found.equals(wanted)) {
            map.putAll(wanted);
        }
        return map;
    }

    private static Stream<TestCase> cases(junit.framework.Test test) {
        return test instanceof TestSuite suite ? Collections.list(suite.tests()).stream().flatMap(SortedMapSuiteTest::cases)
                : Stream.of((TestCase) test);
    }

    @Test
    void allItsTestsPass(@TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, 3).startAll()) {
            Leasehold client = cluster.connect();
            for (int map = 0; map <= THREADS; map++) {
                unused.add(client.sortedMap("map " + map, KeyOrder.STRING, Codec.UTF_8).timeout(TestCluster.LONG).replicasOn(0, 1, 2)
                        .open());
            }
            List<TestCase> cases = cases(suite()).toList();
            Queue<String> failures = new ConcurrentLinkedQueue<>();
            LongAdder passed = new LongAdder();
            try (ExecutorService threads = Executors.newFixedThreadPool(THREADS, Thread.ofVirtual().factory())) {
                cases.forEach(one -> threads.execute(() -> {
                    try {
                        one.runBare();
                        passed.increment();
                    } catch (Throwable e) {
                        failures.add(one.getName() + ": " + e);
                    }
                }));
            }
            System.out.println(passed + " of " + cases.size() + " tests passed");
            assertThat(failures.stream().limit(10)).as("the first of %d failures", failures.size()).isEmpty();
            assertThat(passed.sum()).isEqualTo(cases.size()).isGreaterThan(30_000);
        }
    }
}
