package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rig.TestCluster;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A machine is so busy that a node's control thread gets no processor while the node starts.
@Timeout(120)
final class StarvedStartTest {
    @Test
    void theNodeStartsLate(@TempDir Path root) {
        AtomicBoolean hasStalled = new AtomicBoolean();
        NodeOptions options = NodeOptions.ofMemory(64 << 20).withClock(() -> {
            if (Thread.currentThread().getName().equals("leasehold-node-0") && !hasStalled.getAndSet(true)) {
                Uninterruptibles.sleepUninterruptibly(SessionOptions.defaults().connectTimeout().plusSeconds(1));
            }
            return System.nanoTime();
        });
        try (TestCluster cluster = TestCluster.durable(root, 1).options(_ -> options).startAll()) {
            assertThat(cluster.connect().counter("orders").replicas(1).timeout(TestCluster.LONG).open().incrementAndGet()).isOne();
            assertThat(hasStalled).isTrue();
        }
    }
}
