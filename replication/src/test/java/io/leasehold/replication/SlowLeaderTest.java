package io.leasehold.replication;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A leader is slow for longer than an attempt may take, and then forgets its clients, since its responses are long.
@Timeout(180)
@Tag("system")
final class SlowLeaderTest {
    private static final int KEYS = 120;
    private static final byte[] DOCUMENT = new byte[1 << 20];

    @Test
    void itsClientsWait_andNoWriteEndsInDoubt(@TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, 1).memory(384 << 20).startAll();
                ExecutorService threads = Executors.newCachedThreadPool()) {
            Leasehold client = cluster.connect();
            Map<Integer, byte[]> map = client.map("documents", Codec.INT, Codec.BYTES).replicas(1).timeout(LONG).open();
            var ledger = client.object("ledger", new Ledger()).replicas(1).timeout(LONG).open();
            IntStream.range(0, KEYS).forEach(key -> map.put(key, DOCUMENT));
            CompletableFuture<?> stall = CompletableFuture.runAsync(() -> ledger.apply(Ledger.Step.of(Ledger.Verb.STALL, 0)), threads);
            List<CompletableFuture<Integer>> removals;
            try {
                Await.until(LONG, "the applier stalls", Ledger.STALLED::hasQueuedThreads);
                long calls = client.session().roundTrips();
                removals = IntStream.range(0, KEYS).mapToObj(key -> CompletableFuture.supplyAsync(() -> map.remove(key).length, threads))
                        .toList();
                Await.until(LONG, "the callers have lost patience", () -> client.session().roundTrips() > calls + 3 * KEYS);
            } finally {
                Ledger.STALLED.release();
            }
            stall.join();
            assertThat(removals).allSatisfy(removal -> assertThat(removal.join()).isEqualTo(DOCUMENT.length));
        }
    }

    @Test
    void theyAlsoWaitWhileTheOnlyReplicaDoesNotRun(@TempDir Path root) throws IOException {
        try (TestCluster cluster = TestCluster.durable(root, 1).memory(384 << 20).over(Link.TCP);
                ExecutorService threads = Executors.newCachedThreadPool()) {
            // The connection must outlast the pause, however busy the machine is.
            cluster.clients(usual -> usual.withTimeouts(LONG, LONG));
            cluster.node(0).advertiseRelay();
            Leasehold client = cluster.startAll().connect();
            Map<Integer, byte[]> map = client.map("documents", Codec.INT, Codec.BYTES).replicas(1).timeout(LONG).open();
            IntStream.range(0, KEYS).forEach(key -> map.put(key, DOCUMENT));

            cluster.node(0).pause();
            long calls = client.session().roundTrips();
            List<CompletableFuture<Integer>> removals = IntStream.range(0, KEYS)
                    .mapToObj(key -> CompletableFuture.supplyAsync(() -> map.remove(key).length, threads)).toList();
            Await.until(LONG, "the callers have asked in vain who leads", () -> client.session().roundTrips() >= calls + 3 * KEYS);
            cluster.node(0).heal();
            assertThat(removals).allSatisfy(removal -> assertThat(removal.join()).isEqualTo(DOCUMENT.length));
        }
    }

    @Test
    void theOnlyReplicaKeepsTheLeadThroughAPauseOfItsProcess(@TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, 1).inProcesses().over(Link.TCP).startAll()) {
            Leasehold client = cluster.connect();
            var visits = client.counter("visits").replicas(1).timeout(LONG).open();
            visits.set(0);
            var hasty = client.counter("visits").timeout(Duration.ofSeconds(3)).open();
            long term = Replicas.of(client.members().list(), 1).get(0).term();

            cluster.node(0).pause();
            assertThatThrownBy(hasty::get).isInstanceOf(NodeUnavailableException.class);
            cluster.node(0).heal();
            assertThat(List.of(visits.incrementAndGet(), visits.incrementAndGet())).containsExactly(1L, 2L);
            assertThat(Replicas.of(client.members().list(), 1).get(0).term()).isEqualTo(term);
        }
    }
}
