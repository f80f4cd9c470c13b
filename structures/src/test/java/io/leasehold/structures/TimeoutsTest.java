package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.memory.Schedule;
import io.leasehold.structures.internal.memory.SimulatedMemory;
import io.leasehold.structures.internal.memory.SimulatedNode;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Timeouts of any length are accepted, and operations that keep losing races obey theirs.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class TimeoutsTest {
    private static final Duration LONGEST = ChronoUnit.FOREVER.getDuration();
    private static final QueueOptions ACKNOWLEDGED = QueueOptions.bounded(1).acknowledged(Duration.ofHours(1));

    @Test
    void theLongestTimeoutsSaturate() throws InterruptedException {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(64 << 20));
                Session session = Session.connect(node.address(), SessionOptions.defaults().withTimeouts(LONGEST, LONGEST));
                var map = RemoteHashMap.open(session, "map", Codec.INT, Codec.INT, MapWorld.OPTIONS.withTimeout(LONGEST));
                var queue = RemoteQueue.open(session, "queue", Codec.INT, ACKNOWLEDGED)) {
            for (int i = 0; i < 200; i++) {
                map.put(i, i);
            }
            assertThat(map).hasSize(200);
            assertThat(queue.async().offer(1, LONGEST).join()).isTrue();
            assertThat(queue.receive(LONGEST).release()).isTrue();
            assertThat(queue.async().receive(LONGEST).join().release()).isTrue();
            assertThat(queue.drainTo(new ArrayList<>(), 1, LONGEST)).isOne();
            CompletableFuture<Integer> waiting = queue.async().poll(LONGEST);
            queue.put(2);
            assertThat(waiting.join()).isEqualTo(2);
        }
    }

    @Test
    void negativeTimeoutsDoNotWait() throws InterruptedException {
        Duration shortest = Duration.ofSeconds(Long.MIN_VALUE);
        try (var queue = OnMemory.queue(SimulatedMemory.alone(QueueShape.ROOT_BYTES), "queue", Codec.INT, ACKNOWLEDGED, true)) {
            assertThat(queue.receive(shortest)).isNull();
            assertThat(queue.poll(Long.MIN_VALUE, TimeUnit.DAYS)).isNull();
            assertThat(queue.drainTo(new ArrayList<>(), 1, shortest)).isZero();
            assertThat(queue.async().poll(shortest).join()).isNull();
            assertThat(queue.async().receive(shortest).join()).isNull();
            assertThat(queue.offer(1, Long.MIN_VALUE, TimeUnit.DAYS)).isTrue();
            assertThat(queue.offer(2, Long.MIN_VALUE, TimeUnit.DAYS)).isFalse();
            assertThat(queue.async().offer(2, shortest).join()).isFalse();
        }
    }

    @Test
    void replaceAllTimesOutAgainstAWriterThatAlwaysWins() {
        try (MapWorld world = new MapWorld(); var map = world.open(); var rival = world.open()) {
            map.put("key", "");
            assertThatThrownBy(() -> map.replaceAll((key, value) -> {
                assertThat(value).hasSizeLessThan(20);
                rival.put(key, value + "+");
                world.node.schedule.step(TimeUnit.SECONDS.toNanos(1));
                return "lost";
            })).isInstanceOf(LeaseConflictException.class);
        }
    }

    static Stream<Consumer<RemoteQueue<Integer>>> readsOfTheHead() {
        return Stream.of(RemoteQueue::peek, RemoteQueue::poll, queue -> assertThat(queue.isEmpty()).isTrue());
    }

    @ParameterizedTest
    @MethodSource("readsOfTheHead")
    void aClientThatNeverCatchesUpWithTheHeadTimesOut(Consumer<RemoteQueue<Integer>> read) {
        try (SimulatedNode node = new SimulatedNode(Schedule.free(), 16 << 20, QueueShape.ROOT_BYTES)) {
            SimulatedMemory slow = new SimulatedMemory(node, 1, false);
            try (var queue = OnMemory.queue(slow, "queue", Codec.INT, QueueOptions.unbounded(), true);
                    var rival = OnMemory.queue(new SimulatedMemory(node, 2, false), "queue", Codec.INT, QueueOptions.unbounded(), true)) {
                AtomicInteger seconds = new AtomicInteger();
                MapWorld.always(slow, () -> {
                    rival.add(seconds.incrementAndGet());
                    assertThat(rival.poll()).isLessThan(60);
                    node.schedule.step(TimeUnit.SECONDS.toNanos(1));
                });
                assertThatThrownBy(() -> read.accept(queue)).isInstanceOf(LeaseConflictException.class);
            }
        }
    }
}
