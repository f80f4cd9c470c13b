package io.leasehold.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.Membership;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.MemcachedConf;
import io.leasehold.rdma.Rendezvous;
import io.leasehold.testsupport.Memcached;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@Tag("system")
final class HeirloomTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Test
    void whatHasANameOutlivesItsClient(@TempDir Path directory) throws Exception {
        try (Memcached board = Memcached.start();
                Rendezvous rendezvous = Rendezvous.memcached(new MemcachedConf(board.host(), board.port()), "leasehold", PATIENCE);
                MemoryNode first = MemoryNode.start(NodeOptions.ofMemory(16 << 20));
                MemoryNode second = MemoryNode.start(NodeOptions.ofMemory(16 << 20).withNode(1));
                Membership _ = first.join(rendezvous, Membership.PERIOD);
                Membership _ = second.join(rendezvous, Membership.PERIOD)) {
            Path conf = Files.writeString(directory.resolve("memcached.conf"), board.host() + "\n" + board.port() + "\n");
            try (ChildProcess client = ChildProcess.start("client", Heirloom.class.getName(), List.of("1", conf.toString(), "test"))) {
                assertThat(client.awaitFirstLine(PATIENCE)).isEqualTo("ready to be killed");
                client.kill();
                assertThat(QuickstartTest.printedBy(() -> Heirloom.main(new String[] {"2", conf.toString(), "test"})))
                        .contains("is back", "node 0: 'for whoever comes after me'", "node 1: 'for whoever comes after me'");
            }
        }
    }
}
