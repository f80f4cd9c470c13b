package io.leasehold.replication;

import static io.leasehold.replication.CopiedDirectoryTest.stock;
import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.rig.Directories;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Node 1 of three is put back to a backup.
@Timeout(300)
@Tag("system")
final class RewoundMemberTest {
    private TestCluster cluster;
    private Leasehold client;
    private RemoteHashMap<Integer, String> stock;

    @BeforeEach
    void backUp(@TempDir Path root) {
        cluster = TestCluster.durable(root, 3).startAll();
        client = cluster.connect();
        stock = stock(client);
        stock.set(0, "early");
        Replicas.awaitInSync(client, 1, 0, 1, 2);
        cluster.stop(1);
        Directories.copy(cluster.node(1).directory(), cluster.backup(1));
        cluster.start(1);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private Path rewind() {
        Directories.copy(cluster.backup(1), cluster.node(1).directory());
        return cluster.node(1).directory();
    }

    private void awaitTroubles(String part) {
        Await.until(LONG, "node 1 has the troubles " + part,
                () -> client.members().health(1).filter(health -> health.troubles().toString().contains(part)).isPresent());
    }

    private void rewindAndAwaitRecovery() {
        Replicas.awaitInSync(client, 1, 0, 1, 2);
        cluster.stop(1);
        rewind();
        cluster.start(1);
        Replicas.awaitInSync(client, 1, 0, 1, 2);
        awaitTroubles("[]");
    }

    @Test
    void itMakesNoMajorityWithAMemberThatLacksTheSameWrite_evenAfterARestart() {
        RemoteHashMap<Integer, String> hasty = client.map("stock", Codec.INT, Codec.UTF_8).timeout(Duration.ofSeconds(5)).open();
        cluster.stop(2);
        stock.set(0, "late");
        cluster.stop(0, 1);
        rewind();
        cluster.node(1).start().stop();

        cluster.start(1, 2);

        assertThatThrownBy(() -> hasty.get(0)).isInstanceOf(NodeUnavailableException.class);
        awaitTroubles("heard from the nodes [0]");
        cluster.start(0);
        awaitTroubles("[]");
        cluster.stop(0);
        assertThat(stock.get(0)).isEqualTo("late");
    }

    @Test
    void aRestartedMemberRemindsItOfWhatItsFilesDoNotShow_andTheOperatorCanOverrule() throws IOException {
        stock.set(0, "late");
        Replicas.awaitInSync(client, 1, 0, 1, 2);
        // Node 2 asks all members when it starts.
        cluster.stop(2);
        cluster.start(2);
        Replicas.awaitInSync(client, 1, 0, 1, 2);
        cluster.stop(0, 1, 2);
        Files.deleteIfExists(rewind().resolve("provenance"));

        cluster.start(1, 2);

        awaitTroubles("heard from the nodes [0]");
        cluster.stop(1);
        Files.createFile(cluster.node(1).directory().resolve("trusted"));
        cluster.start(1);
        assertThat(stock.get(0)).isEqualTo("late");
    }

    @Test
    void itCatchesUpFromASnapshot_andStartsAgain() {
        IntStream.range(0, 50).forEach(_ -> stock.set(1, "x".repeat(400_000)));
        rewindAndAwaitRecovery();
        cluster.stop(0, 1);
        cluster.start(1);
        assertThat(stock.remove(1)).hasSize(400_000);
    }

    @Test
    void itCatchesUpUnderAnIdleLeaderThatCountsOnWhatItHad_eachTime() {
        for (int time = 0; time < 2; time++) {
            stock.set(time, "late");
            rewindAndAwaitRecovery();
        }
    }
}
