package io.leasehold.structures;

import io.leasehold.rig.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Guava's suites on structures with three replicas.
///
/// Many tests run at once, each thread on a structure of its own, so that their writes share the entries and syncs of the logs.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class ReplicatedSuitesTest {
    private final ExecutorService threads = Executors.newFixedThreadPool(24);
    private TestCluster cluster;
    private Leasehold client;

    @BeforeAll
    void start(@TempDir Path root) {
        cluster = TestCluster.durable(root, 3).memory(256 << 20).startAll();
        client = cluster.connect();
    }

    @AfterAll
    void close() {
        threads.shutdownNow();
        cluster.close();
    }

    private static <T> Supplier<T> onePerThread(String name, Function<String, T> open) {
        return ThreadLocal.withInitial(() -> open.apply(name + Thread.currentThread().threadId()))::get;
    }

    private List<DynamicNode> map(String name, UnaryOperator<MapBuilder<String, String>> settings) {
        return GuavaSuites.startedOn(threads, RemoteHashMapGuavaTest.suiteOn(name, onePerThread(name,
                own -> settings.apply(client.map(own, Codec.UTF_8, Codec.UTF_8).timeout(TestCluster.LONG).replicas(3)).open())));
    }

    @TestFactory
    List<DynamicNode> map() {
        return map("map", UnaryOperator.identity());
    }

    @TestFactory
    List<DynamicNode> partitionedMap() {
        return map("partitioned", map -> map.partitions(3));
    }

    @TestFactory
    List<DynamicNode> mapThatIsReadThroughTheLog() {
        return map("logged", MapBuilder::readsThroughLog);
    }

    @TestFactory
    List<DynamicNode> queue() {
        return queue("queue", queue -> queue.capacity(16));
    }

    private List<DynamicNode> queue(String name, UnaryOperator<QueueBuilder<String>> settings) {
        return GuavaSuites.startedOn(threads, RemoteQueueGuavaTest.suiteOn(name, onePerThread(name,
                own -> settings.apply(client.queue(own, Codec.UTF_8).timeout(TestCluster.LONG).replicas(3)).open())));
    }

    @TestFactory
    List<DynamicNode> acknowledgedQueue() {
        return queue("acknowledged", queue -> queue.acknowledged(TestCluster.LONG));
    }
}
