package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.Lease;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testsupport.Tier;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(120)
final class RemoteAtomicLongTest {
    private static final String SHAPES = "io.leasehold.structures.Clusters#shapes";

    @ParameterizedTest
    @EnumSource
    void itActsAsAnAtomicLong(AccessPath path) {
        try (Leasehold client = Leasehold.embedded()) {
            RemoteAtomicLong counter = client.counter("hits").path(path).open();

            assertThat(List.of(counter.get(), counter.incrementAndGet(), counter.getAndIncrement(), counter.addAndGet(10),
                    counter.getAndAdd(-2), counter.decrementAndGet(), counter.getAndDecrement(), counter.getAndSet(3),
                    counter.updateAndGet(value -> value * 5), counter.getAndUpdate(value -> -value), counter.get()))
                    .containsExactly(0L, 1L, 1L, 12L, 12L, 9L, 9L, 8L, 15L, 15L, -15L);
            assertThat(counter.compareAndSet(15, 1)).isFalse();
            assertThat(counter.compareAndSet(-15, Long.MAX_VALUE)).isTrue();
            assertThat(counter.incrementAndGet()).isEqualTo(Long.MIN_VALUE);
        }
    }

    @ParameterizedTest
    @MethodSource(SHAPES)
    void concurrentClientsDrawEachNumberOnce(int nodes, Link link) throws Exception {
        int each = Tier.of(100, 5_000);
        try (TestCluster deployment = Clusters.start(nodes, link); ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Callable<List<Long>>> clients = Stream.of(AccessPath.values())
                    .map(path -> Leasehold.on(deployment.session(Clusters.WRITER)).counter("ids").path(path))
                    .<Callable<List<Long>>>map(builder -> () -> {
                        try (RemoteAtomicLong counter = builder.open()) {
                            return IntStream.range(0, each)
                                    .mapToObj(i -> i % 4 == 0 ? counter.getAndUpdate(id -> id + 1) : counter.getAndIncrement()).toList();
                        }
                    }).toList();
            List<Long> drawn = new ArrayList<>();
            for (Future<List<Long>> client : threads.invokeAll(clients)) {
                drawn.addAll(client.get());
            }
            assertThat(drawn.stream().sorted().toList()).isEqualTo(LongStream.range(0, 3L * each).boxed().toList());
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"AUTOMATIC", "ONE_SIDED"})
    void overTcpOnlyTheOneSidedPathTakesALease(AccessPath path) {
        try (TestCluster deployment = Clusters.start(1, Link.TCP)) {
            Leasehold client = Leasehold.on(deployment.session(Clusters.WRITER));
            client.counter("counter").open().set(1);
            assertThat(client.counter("counter").path(path).open().incrementAndGet()).isEqualTo(2);
            assertThat(client.session().counts().grants() > 0).isEqualTo(path == AccessPath.ONE_SIDED);
        }
    }

    @ParameterizedTest
    @MethodSource(SHAPES)
    void rightsKindsAndIdentityHold(int nodes, Link link) {
        rightsKindsAndIdentityHold(nodes, link, AccessPath.CALLS);
        rightsKindsAndIdentityHold(nodes, link, AccessPath.ONE_SIDED);
    }

    private static void rightsKindsAndIdentityHold(int nodes, Link link, AccessPath path) {
        try (TestCluster deployment = Clusters.start(nodes, link)) {
            Session writer = deployment.session(Clusters.WRITER);
            try (var counter = Leasehold.on(writer).counter("counter").path(path).open();
                    var queue = RemoteQueue.open(writer, "queue", Codec.INT);
                    var reader = Leasehold.on(deployment.session(Clusters.READER)).counter("counter").path(path).open()) {
                counter.set(7);
                assertThatThrownBy(reader::incrementAndGet).isInstanceOf(AccessDeniedException.class);
                assertThatIllegalArgumentException().isThrownBy(() -> RemoteAtomicLong.open(writer, "queue"));
                assertThatIllegalArgumentException().isThrownBy(() -> RemoteAtomicLong.destroy(writer, "queue"));
                assertThatIllegalArgumentException().isThrownBy(() -> RemoteQueue.open(writer, "counter", Codec.INT));
                assertThatIllegalArgumentException().isThrownBy(() -> RemoteHashMap.destroy(writer, "counter"));
                assertThat(queue).isEmpty();
                assertThat(reader.get()).isEqualTo(7);

                RemoteAtomicLong.destroy(writer, "counter");

                try (var successor = RemoteAtomicLong.open(writer, "counter")) {
                    assertThatThrownBy(counter::incrementAndGet).isInstanceOf(NoSuchNameException.class);
                    assertThat(successor.get()).isZero();
                }
            }
        }
    }

    @Test
    void theRootHasTheRecordedBytesOfFormat1() {
        try (Leasehold client = Leasehold.embedded()) {
            client.counter("recorded").open().set(0x0102_0304_0506_0708L);
            RemoteHeap heap = client.session().openHeap("recorded");
            byte[] root = new byte[Math.toIntExact(heap.rootBytes())];
            try (Lease lease = client.session().acquireRead(heap.root(), root.length, Duration.ofMinutes(1))) {
                lease.read(0, MemorySegment.ofArray(root));
            }
            assertThat(HexFormat.of().formatHex(root)).isEqualTo("0100474e4f4c484c0807060504030201" + "00".repeat(112));
        }
    }
}
