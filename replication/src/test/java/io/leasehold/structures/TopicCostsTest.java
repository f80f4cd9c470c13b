package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.LockStep;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Counts the round trips, bytes and threads of topics.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class TopicCostsTest {
    @TempDir
    private Path root;

    static Leasehold overTcp(String nodes) {
        return Leasehold.builder().nodes(nodes).options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP)))
                .connect();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aPublicationTakesOneRoundTrip_andReachesTenSubscriptionsInOneMessage(int replicas) throws Exception {
        try (TestCluster cluster = (replicas == 0 ? TestCluster.inMemory(1) : TestCluster.durable(root, 1)).startAll();
                LockStep steps = new LockStep(cluster.node(0).port()); Leasehold far = overTcp(steps.list())) {
            TopicBuilder<byte[]> builder = cluster.connect().topic("costs", Codec.BYTES);
            RemoteTopic<byte[]> near = (replicas == 0 ? builder : builder.replicas(replicas)).open();
            RemoteTopic<byte[]> topic = far.topic("costs", Codec.BYTES).timeout(TestCluster.LONG).open();
            LockStep.Step publish = () -> topic.publish(new byte[1]);
            assertThat(steps.fewest(1, publish, publish).roundTrips()).isOne();

            Semaphore heard = new Semaphore(0);
            for (int i = 0; i < 10; i++) {
                Subscription _ = topic.subscribe(_ -> heard.release(), () -> { });
            }
            LockStep.Step message = () -> {
                near.publish(new byte[10_000]);
                heard.acquire(10);
            };
            LockStep.Cost cost = steps.fewest(1, () -> {
                message.run();
                awaitNoListenerThread("costs");
            }, message);
            assertThat(cost.roundTrips()).isOne();
            assertThat(cost.bytes()).isLessThan(20_000);
        }
    }

    private static void awaitNoListenerThread(String name) {
        Await.until(TestCluster.LONG, "no subscription has a thread",
                () -> Thread.getAllStackTraces().keySet().stream().noneMatch(thread -> thread.getName().contains("events-" + name)));
    }

    /// The local link has no streams, so its calls take a queue pair as those on a card do.
    @Test
    void aQueuePairParksReadsToo_andTopicsBeyondItsLimitStillDeliver() {
        try (TestCluster cluster = TestCluster.inMemory(1).over(Link.LOCAL).memory(256 << 20).startAll()) {
            Leasehold client = Leasehold.on(cluster.session("listener"));
            List<RemoteTopic<Integer>> topics = IntStream.range(0, 3900).mapToObj(i -> client.topic("pair" + i, Codec.INT).open()).toList();
            TopicListener first = new TopicListener(topics.getFirst());
            topics.getFirst().publish(6);
            first.expect(6);
            Await.until(TestCluster.LONG, "its read is parked", () -> calls(cluster.node(0)) == 1);

            List<TopicListener> listeners = topics.stream().map(TopicListener::new).toList();
            topics.forEach(topic -> topic.publish(7));
            listeners.forEach(listener -> listener.expect(7));
            client.close();
            Await.until(TestCluster.LONG, "the reads are withdrawn", () -> calls(cluster.node(0)) == 0);
        }
    }

    private static long calls(TestNode node) {
        return node.embedded().limits().stream().filter(usage -> usage.limit() == Limit.CALLS).mapToLong(LimitUsage::used).sum();
    }

    @Test
    void aThousandIdleSubscriptionsHaveNoThread() {
        try (TestCluster cluster = TestCluster.inMemory(1).memory(256 << 20).startAll(); Leasehold client = overTcp(cluster.list())) {
            List<RemoteTopic<Integer>> topics = IntStream.range(0, 1000).mapToObj(i -> client.topic("many" + i, Codec.INT).open()).toList();
            List<TopicListener> listeners = topics.stream().map(TopicListener::new).toList();
            topics.forEach(topic -> topic.publish(7));
            listeners.forEach(listener -> listener.expect(7));
            awaitNoListenerThread("many");
        }
    }
}
