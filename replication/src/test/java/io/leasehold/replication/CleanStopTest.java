package io.leasehold.replication;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.replication.disk.GroupFiles;
import io.leasehold.replication.disk.StoredSnapshot;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("system")
final class CleanStopTest {
    private static List<StoredSnapshot> snapshots(TestCluster cluster) throws IOException {
        return StoredSnapshot.list(GroupFiles.snapshots(GroupFiles.of(cluster.node(0).directory(), 1)));
    }

    @Test
    void aStopWritesASnapshotOnlyAfterALongLog_andTheNextStartLoadsAllOfIt(@TempDir Path root) throws IOException {
        try (TestCluster cluster = TestCluster.durable(root, 1).startAll()) {
            Leasehold client = cluster.connect();
            var map = client.map("map", Codec.INT, Codec.UTF_8).replicasOn(0).timeout(LONG).open();
            var queue = client.queue("queue", Codec.INT).replicasOn(0).timeout(LONG).open();
            List<Integer> numbers = IntStream.range(0, 3000).boxed().toList();
            queue.addAll(numbers);
            cluster.restartAll();
            assertThat(snapshots(cluster)).isEmpty();

            // The log gets 5 MB, which makes no snapshot due in a running node.
            Map<Integer, String> entries = numbers.stream()
                    .collect(Collectors.toMap(key -> key, key -> (key + " ").repeat(key % 1000 == 0 ? 100_000 : 280)));
            map.putAll(entries);
            map.put(-1, "for a day", Duration.ofDays(1));
            assertThat(snapshots(cluster)).isEmpty();
            cluster.restartAll();
            List<StoredSnapshot> written = snapshots(cluster);
            assertThat(written).hasSize(1);
            assertThat(map.remainingTimeToLive(-1)).isPresent();
            assertThat(map.remove(-1)).isEqualTo("for a day");

            cluster.restartAll();
            assertThat(snapshots(cluster)).isEqualTo(written);
            assertThat(map.size()).isEqualTo(entries.size());
            assertThat(Map.copyOf(map).equals(entries)).isTrue();
            assertThat(List.copyOf(queue)).isEqualTo(numbers);
        }
    }
}
