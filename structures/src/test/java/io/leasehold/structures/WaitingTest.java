package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Futures;
import io.leasehold.lease.NodeCounts;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.internal.client.queue.Blocking;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Tier;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Blocked callers wait at the node. A watch that never fired would leave each round to its fallback, and the test to its timeout.
@Timeout(60)
final class WaitingTest {
    private static final String SHAPES = "io.leasehold.structures.Clusters#shapes";
    private static final Duration LONG = Duration.ofSeconds(50);
    private static final int ROUNDS = Tier.of(12, 40);
    /// The rounds cross the ends of segments.
    private static final QueueOptions OPTIONS = QueueOptions.unbounded().withSlotsPerSegment(8);

    /// Starts `call`, and returns when it has stopped polling.
    private static <T> Future<T> parked(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        Thread thread = Thread.ofPlatform().daemon().start(task);
        Await.until(LONG, "the caller to park", () -> task.isDone() || (thread.getState() == Thread.State.WAITING
                && Stream.of(thread.getStackTrace()).anyMatch(frame -> frame.getClassName().equals(Blocking.class.getName())
                        && frame.getMethodName().equals("park"))));
        return task;
    }

    @Test
    void idleConsumersHoldNoLeases_andEachGetsAnElement() throws Exception {
        try (TestCluster deployment = Clusters.start(1, Link.TCP);
                var queue = RemoteQueue.open(deployment.session(Clusters.WRITER), "jobs", Codec.INT, OPTIONS)) {
            List<Future<Integer>> takes = IntStream.range(0, 50).mapToObj(i -> i % 2 == 0 ? parked(queue::take) : queue.async().take())
                    .toList();

            // A poll would need a lease.
            Await.until(LONG, "the leases to lapse", () -> deployment.sum(NodeCounts::leases) == 0);

            List<Integer> elements = IntStream.range(0, 50).boxed().toList();
            RemoteQueue.open(deployment.session(Clusters.WRITER), "jobs", Codec.INT).addAll(elements);
            assertThat(takes.stream().map(Futures::getUnchecked)).containsExactlyInAnyOrderElementsOf(elements);
        }
    }

    @ParameterizedTest
    @MethodSource(SHAPES)
    void anElementWakesAConsumer_andRoomAProducer(int nodes, Link link) throws Exception {
        try (TestCluster deployment = Clusters.start(nodes, link);
                var near = RemoteQueue.open(deployment.session(Clusters.WRITER), "jobs", Codec.INT, OPTIONS.withCapacity(1));
                var far = RemoteQueue.open(deployment.session(Clusters.WRITER), "jobs", Codec.INT)) {
            for (int round = 0; round < ROUNDS; round++) {
                Future<Integer> taken = parked(near::take);
                far.add(round);
                assertThat(taken.get()).isEqualTo(round);

                far.add(1);
                Future<Boolean> put = parked(() -> near.offer(2, 1, TimeUnit.HOURS));
                assertThat(far.remove()).isOne();
                assertThat(put.get()).isTrue();
                assertThat(far.remove()).isEqualTo(2);
            }
        }
    }

    @Test
    void aReleaseWakesAConsumer() throws Exception {
        QueueOptions options = OPTIONS.acknowledged(Duration.ofHours(1));
        try (TestCluster deployment = Clusters.start(1, Link.TCP);
                var near = RemoteQueue.open(deployment.session(Clusters.WRITER), "jobs", Codec.INT, options);
                var far = RemoteQueue.open(deployment.session(Clusters.WRITER), "jobs", Codec.INT)) {
            for (int round = 0; round < ROUNDS; round++) {
                far.add(round);
                Delivery<Integer> delivery = far.receive(LONG);
                Future<Integer> taken = parked(near::take);
                delivery.release();
                assertThat(taken.get()).isEqualTo(round);
            }
        }
    }

    @Test
    void aLapsedClaimReachesAConsumerWhoseHandleWasIdleMeanwhile() throws Exception {
        // Its watches are further apart than a handle stays attached.
        QueueOptions options = OPTIONS.acknowledged(Duration.ofSeconds(Tier.of(1, 20)));
        try (TestCluster deployment = Clusters.start(1, Link.TCP);
                var queue = RemoteQueue.open(deployment.session(Clusters.WRITER), "jobs", Codec.INT, options)) {
            queue.add(7);
            assertThat(queue.receive(LONG)).isNotNull();
            assertThat(queue.take()).isEqualTo(7);
        }
    }

    @Test
    void closingTheHandleEndsTheWait() {
        try (TestCluster deployment = Clusters.start(1, Link.TCP)) {
            var queue = RemoteQueue.open(deployment.session(Clusters.WRITER), "jobs", Codec.INT);
            Future<Integer> taken = parked(queue::take);
            queue.close();
            assertThatThrownBy(taken::get).hasCauseInstanceOf(IllegalStateException.class);
        }
    }
}
