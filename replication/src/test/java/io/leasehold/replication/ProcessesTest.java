package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.Link;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// The basic tests' proof that nodes in processes of their own serve clients, on each link and with replicas.
@Timeout(300)
final class ProcessesTest {
    private static final int FIRST_DATA_GROUP = 1;

    private static void assertTwoClientsShareData(Link link) throws InterruptedException {
        try (TestCluster cluster = TestCluster.inMemory(1).inProcesses().over(link).startAll()) {
            Leasehold writer = cluster.connect();
            Leasehold reader = cluster.connect();

            writer.map("stock", Codec.UTF_8, Codec.LONG).open().put("tea", 3L);
            writer.queue("orders", Codec.UTF_8).open().put("tea");

            String item = reader.queue("orders", Codec.UTF_8).open().take();
            assertThat(reader.map("stock", Codec.UTF_8, Codec.LONG).open().merge(item, -1L, Long::sum)).isEqualTo(2);
        }
    }

    @Test
    void clientsShareDataOverTcp() throws InterruptedException {
        assertTwoClientsShareData(Link.TCP);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void clientsShareDataOverSharedMemory() throws InterruptedException {
        assertTwoClientsShareData(Link.SHARED_MEMORY);
    }

    @Test
    void replicasKeepAWriteWhenTheirLeaderIsKilled(@TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, 3).inProcesses().startAll()) {
            cluster.awaitFormed();
            Leasehold client = cluster.connect();
            Map<String, Long> stock = client.map("stock", Codec.UTF_8, Codec.LONG).timeout(TestCluster.LONG).replicas(3).partitions(1)
                    .open();
            stock.put("tea", 3L);

            cluster.kill(Replicas.leader(client, FIRST_DATA_GROUP));

            assertThat(stock.merge("tea", -1L, Long::sum)).isEqualTo(2);
        }
    }
}
