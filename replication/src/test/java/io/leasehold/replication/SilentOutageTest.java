package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.DurableNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Ports;
import io.leasehold.testsupport.Relay;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A network that drops all bytes, and closes no connection.
@Timeout(120)
@Tag("system")
final class SilentOutageTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static Leasehold connect(Relay relay) {
        return Leasehold.builder().nodes(relay.address())
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP))).connect();
    }

    @Test
    void blockedConsumersOutwaitIt_andAreNotLeftInDoubt(@TempDir Path directory) throws Exception {
        int port = Ports.unused();
        NodeOptions usual = NodeOptions.ofMemory(32 << 20);
        try (Relay relay = new Relay(port);
                DurableNode _ = DurableNode.start(usual.withDevice(usual.device().withAddress("127.0.0.1", port)), directory,
                        List.of(relay.address()));
                Leasehold client = connect(relay);
                // A call of the consumers' own client would discover the outage for them.
                Leasehold other = connect(relay)) {
            var producer = other.queue("queue", Codec.INT).replicas(1).timeout(TestCluster.LONG).open();
            var boss = other.workQueue("jobs", Codec.INT).replicas(1).timeout(TestCluster.LONG).open();
            var probe = other.counter("probe").replicas(1).timeout(TIMEOUT.multipliedBy(3)).open();
            var queue = client.queue("queue", Codec.INT).timeout(TIMEOUT).open();
            var jobs = client.workQueue("jobs", Codec.INT).timeout(TIMEOUT).open();
            List<FutureTask<Integer>> consumers =
                    List.of(new FutureTask<>(queue::take), new FutureTask<>(() -> jobs.receive(TestCluster.LONG).value()));
            for (Thread thread : consumers.stream().map(Thread.ofPlatform().daemon()::start).toList()) {
                Await.until(TestCluster.LONG, "the consumer waits",
                        () -> List.of(thread.getStackTrace()).toString().contains("Blocking.park"));
            }

            relay.hold();
            assertThatThrownBy(probe::get).isInstanceOf(NodeUnavailableException.class);
            assertThat(consumers).noneMatch(FutureTask::isDone);

            relay.restore();
            producer.put(7);
            boss.add(7);
            for (FutureTask<Integer> consumer : consumers) {
                assertThat(consumer.get()).isEqualTo(7);
            }
        }
    }
}
