package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Splitter;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.NodeMetrics;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class FullNodeStatusTest {
    @Test
    void aNodeThatRefusesReplicatedWritesShowsLittleAsFree(@TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, 1).memory(16 << 20).startAll()) {
            var map = cluster.connect().map("orders", Codec.INT, Codec.BYTES).timeout(TestCluster.LONG).replicas(1).open();
            assertThatThrownBy(() -> IntStream.range(0, 200).forEach(key -> map.put(key, new byte[200_000])))
                    .isInstanceOf(CapacityException.class);

            assertThat(freeIn(Shell.execute("status", "--node", cluster.list()).out())).doesNotContain("MiB");
            assertThat(freeIn(Shell.execute("top", "--node", cluster.list(), "--count", "1").out())).doesNotContain("MiB");
        }
    }

    @Test
    void statusAndTheMetricsShowWhatReplicasAndUnreplicatedDataHave(@TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, 1).memory(64 << 20).startAll();
                NodeMetrics metrics = new NodeMetrics(cluster.node(0).embedded())) {
            cluster.connect().map("orders", Codec.INT, Codec.BYTES).timeout(TestCluster.LONG).replicas(1).open().set(0, new byte[2 << 20]);
            var _ = cluster.session("importer").allocate(40 << 20);

            String status = Shell.execute("status", "--node", cluster.list()).out();
            assertThat(cellIn(status, "REPLICATED")).matches("2\\S* MiB");
            assertThat(cellIn(status, "RESERVED")).matches("9\\S* MiB");
            assertThat(cellIn(status, "UNREPLICATED")).matches("40\\S* MiB");
            assertThat(Shell.execute("status", "--json", "--node", cluster.list()).out()).contains("memoryDivision", "unreplicatedBytes");
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            metrics.bindTo(registry);
            assertThat((long) registry.get("leasehold.node.memory.replicated").gauge().value() >> 20).isEqualTo(2);
            assertThat((long) registry.get("leasehold.node.memory.unreplicated").gauge().value() >> 20).isEqualTo(40);
            assertThat((long) registry.get("leasehold.node.memory").tag("area", "reserved").gauge().value() >> 20).isEqualTo(9);
        }
    }

    private static String freeIn(String output) {
        return cellIn(output, "FREE");
    }

    private static String cellIn(String output, String column) {
        List<List<String>> rows = output.lines().dropWhile(line -> !line.contains(column)).map(Splitter.onPattern(" {2,}")::splitToList)
                .toList();
        return rows.get(1).get(rows.getFirst().indexOf(column));
    }
}
