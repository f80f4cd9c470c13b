package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.lease.DurableNode;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeOptions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Delivery;
import io.leasehold.structures.Job;
import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.NearCache;
import io.leasehold.structures.RemoteArena;
import io.leasehold.structures.Subscription;
import io.leasehold.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// What a running client remembers when `restore --replace` puts other structures under its names, or their volatile node restarts.
@Timeout(180)
@Tag("system")
final class RestoreUnderHandlesTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final NodeOptions OPTIONS = NodeOptions.ofMemory(128 << 20);

    private final int port = Ports.unused();
    private final NodeOptions options = OPTIONS.withDevice(OPTIONS.device().withAddress("127.0.0.1", port));
    private final Shell shell = new Shell("127.0.0.1:" + port);

    @TempDir
    Path directory;

    private Leasehold connect() {
        return Leasehold.connect(shell.nodes().toString());
    }

    private void dumpAndRestore(Object... flags) {
        shell.ok("dump", "--force", directory.resolve("dump"));
        shell.ok("restore", Stream.concat(Stream.of("--replace", directory.resolve("dump")), Stream.of(flags)).toArray());
    }

    private static void assertGone(ThrowingCallable... calls) {
        assertThat(calls).allSatisfy(call -> assertThatThrownBy(call).isInstanceOf(NoSuchNameException.class));
    }

    @Test
    void eachReplicatedHandleIsTold() throws InterruptedException {
        try (DurableNode _ = DurableNode.start(options, directory.resolve("data"), List.of()); Leasehold client = connect()) {
            var map = client.map("map", Codec.INT, Codec.INT).timeout(LONG).events().replicas(1).open();
            var queue = client.queue("queue", Codec.INT).acknowledged(LONG).replicas(1).open();
            var work = client.workQueue("work", Codec.INT).replicas(1).open();
            var counter = client.counter("counter").replicas(1).open();
            var memory = client.memory("memory", 8).replicas(1).open();
            var sorted = client.sortedMap("sorted", KeyOrder.INT, Codec.INT).replicas(1).open();
            var tape = client.object("tape", new Tape()).replicas(1).open();
            var priorities = client.priorityQueue("priorities", Codec.INT).replicas(1).open();
            var graph = client.graph("graph", Codec.INT).replicas(1).open();
            RemoteArena arena = client.arena().named("arena").replicas(1).open();
            map.put(1, 1);
            assertThat(map.get(1)).isOne();
            queue.add(1);
            work.add(1);
            Delivery<Integer> delivery = queue.receive(LONG);
            Job<Integer> job = work.receive(LONG);
            CountDownLatch missed = new CountDownLatch(1);
            Subscription _ = map.listen(_ -> { }, missed::countDown);

            dumpAndRestore();

            assertGone(() -> map.get(1), map::clear, queue::poll, delivery::acknowledge, work::counts, job::acknowledge, counter::get,
                    () -> memory.fetchAndAdd(0, 1), sorted::size, () -> tape.apply("!"), priorities::size, graph::edgeCount);
            missed.await();
            assertThatThrownBy(() -> {
                arena.setRoot(arena.calloc(1, 8));
                arena.flush();
            }).isInstanceOf(LeaseException.class);
            Throwable _ = catchThrowable(arena::close);
        }
    }

    @Test
    void whatAClientHoldsOfUnreplicatedStructuresDoesNotTouchTheRestoredOnes() throws InterruptedException {
        try (MemoryNode _ = MemoryNode.start(options); Leasehold client = connect()) {
            var map = client.map("map", Codec.INT, Codec.INT).nearCache(NearCache.validated(10)).open();
            var queue = client.queue("queue", Codec.INT).acknowledged(LONG).recreateIfLost().open();
            var work = client.workQueue("work", Codec.INT).recreateIfLost().open();
            var cache = client.cache("cache", Codec.INT, Codec.INT).maximumSize(10).open();
            RemoteArena arena = client.arena().named("arena").open();
            long block = arena.calloc(1, 8);
            arena.flush();
            map.put(1, 1);
            assertThat(map.get(1)).isOne();
            Iterator<Integer> keys = map.keySet().iterator();
            keys.next();
            queue.addAll(List.of(1, 2));
            work.add(1);
            Delivery<Integer> delivery = queue.receive(LONG);
            Iterator<Integer> elements = queue.iterator();
            elements.next();
            Job<Integer> job = work.receive(LONG);
            CountDownLatch missed = new CountDownLatch(1);
            Subscription _ = cache.listen(_ -> { }, missed::countDown);

            assertThat(cache.get(1, _ -> {
                dumpAndRestore();
                return 1;
            })).isOne();

            assertThat(cache.get(1)).as("what was loaded for the earlier cache").isNull();
            missed.await();
            Job<Integer> restored = work.receive(LONG);
            assertThat(queue.receive(LONG).value()).isOne();
            assertGone(() -> map.get(1), keys::remove, delivery::acknowledge, elements::remove, job::acknowledge,
                    () -> work.acknowledgeAll(List.of(job)));
            assertThat(restored.acknowledge()).isTrue();
            assertThatThrownBy(() -> {
                arena.putLong(block, 7);
                arena.flush();
            }).isInstanceOf(LeaseException.class);
            Throwable _ = catchThrowable(arena::close);
            try (RemoteArena again = client.arena().named("arena").open()) {
                assertThat(again.getLong(block)).isZero();
            }
        }
    }

    @Test
    void aHandleThatRecreatesMakesNoVolatileTwinOfAReplicatedStructure() {
        try (DurableNode _ = DurableNode.start(options, directory.resolve("data"), List.of()); Leasehold client = connect()) {
            var map = client.map("map", Codec.INT, Codec.INT).timeout(LONG).recreateIfLost().open();
            var counter = client.counter("counter").recreateIfLost().open();
            map.put(1, 1);
            counter.set(1);

            dumpAndRestore("--replicas", 1);

            assertGone(() -> map.put(2, 2), counter::incrementAndGet);
            assertThat(client.list()).hasSize(2);
        }
    }

    @Test
    void theIdOfAJobDoesNotComeBackInALaterQueue() throws InterruptedException {
        List<Long> ids = new ArrayList<>();
        MemoryNode node = MemoryNode.start(options);
        try (Leasehold client = connect()) {
            var work = client.workQueue("work", Codec.INT).timeout(LONG).recreateIfLost().open();
            work.add(1);
            ids.add(work.receive(LONG).id());
            dumpAndRestore();
            ids.add(work.receive(LONG).id());
            node.close();
            node = MemoryNode.start(options);
            assertThat(work.counts().total()).isZero();
            work.add(2);
            ids.add(work.receive(LONG).id());
        } finally {
            node.close();
        }
        assertThat(ids).doesNotHaveDuplicates();
    }
}
