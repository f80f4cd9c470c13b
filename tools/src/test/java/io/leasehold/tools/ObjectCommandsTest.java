package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.Codec;
import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.Leasehold;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The commands on sorted maps, at a node in another process.
@Tag("long")
@Timeout(120)
final class ObjectCommandsTest {
    @Test
    void aSortedMapIsListedDumpedDestroyedAndRestored(@TempDir Path root) throws IOException {
        try (Shell.Node node = Shell.Node.start("--data", root.resolve("data")); Leasehold client = Leasehold.connect(node.address())) {
            Shell shell = new Shell(node.address());
            Map<Long, String> scores = LongStream.range(-1500, 1500).boxed().collect(Collectors.toMap(key -> key, key -> "é" + key));
            client.sortedMap("scores", KeyOrder.LONG, Codec.UTF_8).replicas(1).open().putAll(scores);
            assertThat(shell.ok("ls")).containsPattern("scores +sorted-map +ordered-long, utf-8 +1");
            assertThat(shell.ok("info", "scores").lines()).contains("kind: sorted-map", "size: 3000");
            Path dump = root.resolve("all.dump");
            shell.ok("dump", dump);
            shell.ok("destroy", "scores");
            shell.fails(2, "needs a replica", "restore", dump, "--replicas", "0");
            assertThat(client.list()).isEmpty();
            shell.ok("restore", dump);
            assertThat(client.sortedMap("scores", KeyOrder.LONG, Codec.UTF_8).open()).containsExactlyEntriesOf(new TreeMap<>(scores));
        }
    }
}
