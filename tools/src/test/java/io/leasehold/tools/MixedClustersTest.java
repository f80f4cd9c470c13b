package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.DurableNode;
import io.leasehold.lease.NodeOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Commands whose list of nodes mixes two clusters.
@Timeout(120)
@Tag("system")
final class MixedClustersTest {
    @Test
    void theirNamesTellVolatileClustersApart_beforeEitherHasAnId() throws IOException {
        try (Shell.Node live = Shell.Node.start("--cluster", "live");
                Shell.Node test = Shell.Node.start("--cluster", "test", "--node", 1)) {
            Shell mixed = new Shell(live.address() + "," + test.address());
            mixed.fails(1, "a cluster 'live' without an id has 127.0.0.1:", "rebalance");
            mixed.fails(1, "a cluster 'test' without an id has 127.0.0.1:", "put", "map", "key", "value");
        }
    }

    @Test
    void membersChangesNeitherOfTwoDurableClusters(@TempDir Path root) {
        NodeOptions options = NodeOptions.ofMemory(64 << 20);
        try (DurableNode one = DurableNode.start(options, root.resolve("one"), List.of());
                DurableNode other = DurableNode.start(options, root.resolve("other"), List.of())) {
            List<String> addresses = List.of(one.node().address().toString(), other.node().address().toString());
            // A replicated structure waits for the founding.
            addresses.forEach(address -> new Shell(address).ok("put", "map", "key", "value", "--replicas", 1));
            var refusal = Shell.execute("members", "add", "1", "127.0.0.1:1", "--node", String.join(",", addresses));
            assertThat(refusal.err()).contains("different clusters").contains(addresses);
            assertThat(refusal.code()).isOne();
            assertThat(addresses).allSatisfy(address -> assertThat(Shell.execute("members", "list", "--node", address).out())
                    .contains("active").doesNotContain("added"));
        }
    }
}
