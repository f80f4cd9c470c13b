package io.leasehold.structures;

import io.leasehold.rig.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Guava's suites on structures with three replicas.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ReplicatedSuitesTest {
    private TestCluster cluster;
    private Leasehold client;

    @BeforeAll
    void start(@TempDir Path root) {
        cluster = TestCluster.durable(root, 3).startAll();
        client = cluster.connect();
    }

    @AfterAll
    void close() {
        cluster.close();
    }

    private List<DynamicNode> map(String name, UnaryOperator<MapBuilder<String, String>> settings) {
        return GuavaSuites.of(RemoteHashMapGuavaTest.suite(name,
                settings.apply(client.map(name, Codec.UTF_8, Codec.UTF_8).timeout(TestCluster.LONG).replicas(3)).open()));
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
        return GuavaSuites.of(RemoteQueueGuavaTest.suite("queue",
                client.queue("queue", Codec.UTF_8).timeout(TestCluster.LONG).capacity(16).replicas(3).open()));
    }

    @TestFactory
    List<DynamicNode> acknowledgedQueue() {
        return GuavaSuites.of(RemoteQueueGuavaTest.suite("acknowledged",
                client.queue("acknowledged", Codec.UTF_8).timeout(TestCluster.LONG).acknowledged(TestCluster.LONG).replicas(3).open()));
    }
}
