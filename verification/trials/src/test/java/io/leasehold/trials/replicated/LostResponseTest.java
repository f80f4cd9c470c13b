package io.leasehold.trials.replicated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.LONG;

import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A node applies a write and dies before its client has the response. The client sends the write again when the node is back.
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class LostResponseTest {
    private static final int RETRIES_MAX = 1000;

    @ParameterizedTest
    @CsvSource({"NONE, 1, 1", "NO_DEDUPLICATION, 2, 1001"})
    void anIncrementCountsTwice_onlyWithoutDeduplication(Mutant mutant, long least, long most, @TempDir Path root)
            throws IOException, InterruptedException {
        try (TestCluster nodes = DurableNodeMain.cluster(root, 1, mutant, 1); Relay relay = nodes.relay(0)) {
            nodes.startAll().awaitFormed();
            var observer = nodes.connect().counter("counter").timeout(TestCluster.LONG).replicas(1).open();
            var counter = nodes.client(relay.address(), builder -> builder.principal(DurableNodeMain.STALLER)).counter("counter")
                    .timeout(TestCluster.LONG).open();
            CompletableFuture<Long> response = CompletableFuture.supplyAsync(counter::incrementAndGet, Thread::startVirtualThread);

            // The request has arrived, and nothing more gets through.
            nodes.node(0).child().readLine();
            relay.hold();
            nodes.network().partition((_, _) -> true, false);
            nodes.node(0).child().tell("go on");
            Await.until(TestCluster.LONG, "the increment is applied", () -> observer.get() == 1);
            nodes.kill(0);
            relay.cut();
            relay.restore();
            nodes.node(0).launch();
            // On a busy machine, retries time out while the node starts. Without deduplication, each of them may count.
            for (int retry = 0; retry < RETRIES_MAX; retry++) {
                nodes.node(0).child().tell("let a retry pass");
            }

            assertThat(response).succeedsWithin(TestCluster.LONG, LONG).isBetween(least, most);
            assertThat(observer.get()).isBetween(least, most);
        }
    }
}
