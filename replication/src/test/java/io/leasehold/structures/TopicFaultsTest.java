package io.leasehold.structures;

import static io.leasehold.structures.TopicListener.GAP;
import static io.leasehold.structures.TopicListener.range;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.NodeRestartedException;
import io.leasehold.lease.Quota;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Subscriptions go on through faults and moves, and report what they have missed.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class TopicFaultsTest {
    @TempDir
    private Path root;

    private static TopicBuilder<Integer> news(Leasehold client) {
        return client.topic("news", Codec.INT).timeout(TestCluster.LONG);
    }

    private static void publish(RemoteTopic<Integer> topic, int from, int to) {
        IntStream.range(from, to).forEach(topic::publish);
    }

    @Test
    void aListenerDoesNotGoDeafAfterAFailOver() {
        try (TestCluster cluster = TestCluster.durable(root, 3).startAll()) {
            RemoteTopic<Integer> topic = news(cluster.connect()).replicas(3).open();
            TopicListener listener = new TopicListener(news(cluster.connect()).open());
            for (int node = 0; node < 3; node++) {
                publish(topic, 20 * node, 20 * node + 10);
                cluster.kill(node);
                publish(topic, 20 * node + 10, 20 * node + 20);
                listener.expect(range(0, 20 * node + 20));
                cluster.start(node);
            }
            cluster.restartAll();
            topic.publish(60);
            listener.expect(range(0, 61));
        }
    }

    @Test
    void aReconnectLosesNothing() throws IOException {
        try (TestCluster cluster = TestCluster.inMemory(1).startAll(); Relay relay = new Relay(cluster.node(0).port());
                Leasehold far = TopicCostsTest.overTcp(relay.address())) {
            RemoteTopic<Integer> topic = news(cluster.connect()).open();
            TopicListener listener = new TopicListener(news(far).open());
            publish(topic, 0, 10);
            relay.cut();
            publish(topic, 10, 20);
            Await.until(TestCluster.LONG, "the subscriber tries to reconnect", () -> relay.refusedCount() > 0);
            relay.restore();
            listener.expect(range(0, 20));
        }
    }

    @Test
    void aSubscriptionFollowsAMove() {
        try (TestCluster cluster = TestCluster.inMemory(3).startAll()) {
            Leasehold client = cluster.connect();
            RemoteTopic<Integer> topic = news(client).open();
            TopicListener listener = new TopicListener(news(cluster.connect()).open());
            publish(topic, 0, 10);
            listener.expect(range(0, 10));
            int home = client.session().openHeap("news").root().node();
            CompletableFuture<Void> meanwhile = CompletableFuture.runAsync(() -> publish(topic, 10, 500), Thread.ofPlatform()::start);
            cluster.operator(0, 1, 2).drain(home, false);
            meanwhile.join();
            cluster.stop(home);
            publish(topic, 500, 510);
            listener.expect(range(0, 510));
            new TopicListener(topic, 0).expect(range(0, 510));
        }
    }

    @Test
    void aRestoreFromABackupIsAGap() {
        try (TestCluster cluster = TestCluster.durable(root, 1).startAll()) {
            RemoteTopic<Integer> topic = news(cluster.connect()).replicas(1).open();
            TopicListener listener = new TopicListener(topic);
            topic.publish(0);
            cluster.backUp();
            long undone = topic.publish(1);
            listener.expect(0, 1);
            cluster.restore();
            RemoteTopic<Integer> restored = news(cluster.connect()).open();
            publish(restored, 2, 5);
            listener.expect(0, 1, GAP, 2, 3, 4);
            new TopicListener(restored, undone).expect(GAP, 2, 3, 4);
        }
    }

    @Test
    void aRestartOfAVolatileNodeIsAGap() {
        try (TestCluster cluster = TestCluster.inMemory(1).startAll()) {
            RemoteTopic<Integer> topic = news(cluster.connect()).open();
            TopicListener listener = new TopicListener(topic);
            long lost = topic.publish(0);
            listener.expect(0);
            cluster.restartAll();
            listener.expect(0, GAP);
            assertThatThrownBy(listener.subscription::catchUp).isInstanceOf(NodeRestartedException.class);
            RemoteTopic<Integer> next = news(cluster.connect()).open();
            publish(next, 1, 3);
            new TopicListener(next, lost).expect(GAP, 1, 2);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aReaderOnlySubscribes_andAQuotaRefusesUntilTheHistoryIsCut(int replicas) {
        AccessPolicy policy = new AccessPolicy() {
            @Override
            public boolean allows(String principal, Target target, Set<AccessRight> rights) {
                return !principal.equals("reader") || !rights.contains(AccessRight.WRITE);
            }

            @Override
            public Quota quota(String principal) {
                return principal.equals("shop") ? new Quota(4 << 20, 10, 1000) : Quota.UNLIMITED;
            }
        };
        try (TestCluster cluster = TestCluster.durable(root, 1).options(options -> options.withPolicy(policy)).startAll()) {
            TopicBuilder<byte[]> builder = cluster.connect(SessionOptions.defaults().withPrincipal("shop")).topic("news", Codec.BYTES);
            RemoteTopic<byte[]> topic = (replicas == 0 ? builder : builder.replicas(replicas)).historyBytes(1 << 30).open();
            RemoteTopic<byte[]> reader =
                    cluster.connect(SessionOptions.defaults().withPrincipal("reader")).topic("news", Codec.BYTES).history(1).open();
            AtomicInteger heard = new AtomicInteger();
            Subscription reading = reader.subscribe(_ -> heard.incrementAndGet(), () -> { });
            assertThatThrownBy(() -> reader.publish(new byte[1])).isInstanceOf(AccessDeniedException.class);
            assertThatThrownBy(() -> IntStream.range(0, 200).forEach(_ -> topic.publish(new byte[100_000])))
                    .isInstanceOf(CapacityException.class);
            reading.catchUp();
            assertThat(heard.longValue()).isEqualTo(topic.size()).isGreaterThan(1);

            builder.history(1).open().close();
            Await.until(TestCluster.LONG, "the quota has room again", () -> {
                try {
                    return topic.publish(new byte[100_000]) > 0;
                } catch (CapacityException _) {
                    return false;
                }
            });
        }
    }
}
