package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Splitter;
import io.leasehold.lease.CapacityException;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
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

    private static String freeIn(String output) {
        List<List<String>> rows = output.lines().dropWhile(line -> !line.contains("FREE")).map(Splitter.onPattern(" {2,}")::splitToList)
                .toList();
        return rows.get(1).get(rows.getFirst().indexOf("FREE"));
    }
}
