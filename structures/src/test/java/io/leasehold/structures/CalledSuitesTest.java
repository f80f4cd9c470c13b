package io.leasehold.structures;

import com.google.common.collect.ForwardingConcurrentMap;
import com.google.common.collect.ForwardingQueue;
import com.google.common.collect.Iterators;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/// Guava's suites on structures whose operations the resident engine runs: all of them, or every other one beside a one-sided handle.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class CalledSuitesTest {
    private final Leasehold client = Leasehold.embedded();

    @AfterAll
    void close() {
        client.close();
    }

    private RemoteHashMap<String, String> map(String name, AccessPath path) {
        return client.map(name, Codec.UTF_8, Codec.UTF_8).options(MapWorld.OPTIONS).path(path).open();
    }

    private RemoteQueue<String> queue(String name, AccessPath path) {
        return client.queue(name, Codec.UTF_8).options(QueueOptions.unbounded().withSlotsPerSegment(4).withCapacity(16)).path(path).open();
    }

    @TestFactory
    List<DynamicNode> calledMap() {
        return GuavaSuites.of(RemoteHashMapGuavaTest.suite("called map", map("map", AccessPath.CALLS)));
    }

    @TestFactory
    List<DynamicNode> cache() {
        return GuavaSuites.of(RemoteHashMapGuavaTest.suite("cache", client.cache("cache", Codec.UTF_8, Codec.UTF_8)
                .nearCache(NearCache.within(Duration.ofHours(1), 100)).open().asMap()));
    }

    @TestFactory
    List<DynamicNode> calledQueue() {
        return GuavaSuites.of(RemoteQueueGuavaTest.suite("called queue", queue("queue", AccessPath.CALLS)));
    }

    @TestFactory
    List<DynamicNode> sharedMap() {
        Iterator<RemoteHashMap<String, String>> handles =
                Iterators.cycle(Stream.of(AccessPath.CALLS, AccessPath.ONE_SIDED).map(path -> map("shared map", path)).toList());
        return GuavaSuites.of(RemoteHashMapGuavaTest.suite("shared map", new ForwardingConcurrentMap<String, String>() {
            @Override
            protected ConcurrentMap<String, String> delegate() {
                return handles.next();
            }
        }));
    }

    @TestFactory
    List<DynamicNode> sharedQueue() {
        Iterator<RemoteQueue<String>> handles =
                Iterators.cycle(Stream.of(AccessPath.CALLS, AccessPath.ONE_SIDED).map(path -> queue("shared queue", path)).toList());
        return GuavaSuites.of(RemoteQueueGuavaTest.suite("shared queue", new ForwardingQueue<String>() {
            @Override
            protected Queue<String> delegate() {
                return handles.next();
            }
        }));
    }
}
