package io.leasehold.trials.replicated;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteHashMap;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A leader loses its peers, while a reader holds leases on its copy and can still reach it.
@Tag("long")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class DeposedLeaderTest {
    private static final String KEY = "key";
    /// With all clocks so much slower, an authority lasts 10 s, and Ratis elects a leader as fast as ever.
    private static final int SLOWNESS = 15;

    private static RemoteHashMap<String, String> open(Nodes nodes, SessionOptions options) {
        return nodes.connect(options).map("map", Codec.UTF_8, Codec.UTF_8).timeout(Nodes.HANG).replicasOn(nodes.all()).open();
    }

    /// Returns when the node's control thread is stuck in its policy.
    private static CompletableFuture<?> stall(Nodes nodes, int node) throws IOException {
        Session staller = nodes.connect(Nodes.TCP.withPrincipal(DurableNodeMain.STALLER)).session().on(node);
        CompletableFuture<?> request = CompletableFuture.supplyAsync(() -> staller.allocate(Long.BYTES), Thread::startVirtualThread);
        assertThat(nodes.awaitStall(node)).as("the stalled thread is the control thread").isEqualTo("leasehold-node-" + node);
        return request;
    }

    @Test
    void itsCopyIsNotBelieved_whileItsControlThreadIsStalledAndItsNicAnswers(@TempDir Path root) throws IOException {
        AtomicLong stoppedNanos = new AtomicLong(Long.MAX_VALUE);
        // The witness needs a running clock to close.
        try (Nodes nodes = new Nodes(root, 3, Mutant.NONE, 1); Closeable _ = () -> stoppedNanos.set(Long.MAX_VALUE)) {
            nodes.form();
            var writer = open(nodes, Nodes.TCP);
            var reader = open(nodes, Nodes.TCP);
            // The witness breaks the assumption about clocks: its authority never ends, so it returns whatever the old copy has.
            var witness = open(nodes, Nodes.TCP.withClock(() -> Math.min(System.nanoTime(), stoppedNanos.get())));
            writer.put(KEY, "old");
            int leader = nodes.awaitWhole();
            assertThat(reader.get(KEY)).isEqualTo("old");
            stoppedNanos.set(System.nanoTime());
            assertThat(witness.get(KEY)).isEqualTo("old");

            CompletableFuture<?> request = stall(nodes, leader);
            assertThat(reader.get(KEY)).isEqualTo("old");
            nodes.network().isolate(leader, false);
            writer.put(KEY, "new");

            assertThat(reader.get(KEY)).isEqualTo("new");
            assertThat(witness.get(KEY)).as("what the NIC of the deposed leader still serves").isEqualTo("old");
            assertThat(request).as("the request that stalls it").isNotCompleted();
        }
    }

    @ParameterizedTest
    @CsvSource({"NONE, new", "NO_WAIT, old"})
    void aReadIsStale_onlyIfTheNewLeaderSkipsItsWait(Mutant mutant, String expected, @TempDir Path root) throws IOException {
        try (Nodes nodes = new Nodes(root, 3, mutant, SLOWNESS)) {
            nodes.form();
            var writer = open(nodes, Nodes.TCP);
            var reader = open(nodes, Nodes.TCP.withClock(DurableNodeMain.clock(SLOWNESS)));
            writer.put(KEY, "old");
            int leader = nodes.awaitWhole();
            assertThat(reader.get(KEY)).isEqualTo("old");

            nodes.network().isolate(leader, false);
            writer.put(KEY, "new");

            assertThat(reader.get(KEY)).isEqualTo(expected);
        }
    }
}
