package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.Codec;
import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.Leasehold;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The commands on objects and sorted maps, at a node in another process.
@Tag("long")
@Timeout(120)
final class ObjectCommandsTest {
    @Test
    void theyAreListedAndDestroyed_andADumpSaysThatItLeavesThemOut(@TempDir Path root) throws IOException {
        try (Shell.Node node = Shell.Node.start("--data", root.resolve("data")); Leasehold client = Leasehold.connect(node.address())) {
            Shell shell = new Shell(node.address());
            client.sortedMap("scores", KeyOrder.LONG, Codec.UTF_8).replicas(1).open().put(-1L, "low");
            assertThat(shell.ok("ls")).containsPattern("scores +sorted-map +ordered-long, utf-8 +1");
            assertThat(shell.ok("info", "scores").lines()).contains("kind: sorted-map", "size: 1");
            assertThat(shell.run("dump", root.resolve("all.dump")).err()).contains("leaves out the sorted-map 'scores'");
            shell.fails(2, "not for the sorted-map 'scores'", "dump", root.resolve("one.dump"), "scores");
            shell.ok("destroy", "scores");
            assertThat(client.list()).isEmpty();
        }
    }
}
