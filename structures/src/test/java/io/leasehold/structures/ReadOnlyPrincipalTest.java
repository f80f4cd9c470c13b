package io.leasehold.structures;

import static io.leasehold.structures.Clusters.NO_WRITE;
import static io.leasehold.structures.Clusters.READER;
import static io.leasehold.structures.Clusters.WRITER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testsupport.Tier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A principal without WRITE reads structures, and changes nothing.
@Timeout(120)
final class ReadOnlyPrincipalTest {
    private static final Duration TERM = Duration.ofSeconds(30);
    private static final MapOptions SMALL = MapOptions.defaults().withGroupsPerSubtable(4);
    private static final Map<Integer, Integer> ENTRIES = IntStream.range(0, 200).boxed().collect(Collectors.toMap(i -> i, i -> -i));

    private static RemoteHashMap<Integer, Integer> map(Session session, Protection protection) {
        return RemoteHashMap.open(session, "stock", Codec.INT, Codec.INT, SMALL.withProtection(protection));
    }

    private static void assertDenied(ThrowingCallable... calls) {
        for (int i = 0; i < calls.length; i++) {
            assertThatThrownBy(calls[i], "call %d", i).isInstanceOf(AccessDeniedException.class).hasMessageContaining("policy");
        }
    }

    @ParameterizedTest
    @CsvSource({"1, TCP, STRUCTURE", "1, SHARED_MEMORY, BLOCK", "3, LOCAL, STRUCTURE", "3, LOCAL, BLOCK"})
    void aMapIsReadAndNotChanged(int nodes, Link link, Protection protection) {
        try (TestCluster deployment = Clusters.start(nodes, link)) {
            map(deployment.session(WRITER), protection).putAll(ENTRIES);
            for (String principal : List.of(READER, NO_WRITE)) {
                Session session = deployment.session(principal);
                RemoteHashMap<Integer, Integer> map = map(session, protection);

                assertDenied(() -> map.put(1, 7), () -> map.set(-1, 7), () -> map.remove(1), () -> map.delete(-1), map::clear,
                        () -> map.merge(1, 1, Integer::sum), () -> map.putAll(ENTRIES), () -> map.removeAll(ENTRIES.keySet()),
                        () -> map.values().removeIf(_ -> true), () -> RemoteHashMap.destroy(session, "stock"),
                        () -> RemoteHashMap.open(session, "new", Codec.INT, Codec.INT));

                assertThat(map.get(1)).isEqualTo(-1);
                assertThat(map.getAll(ENTRIES.keySet())).isEqualTo(ENTRIES);
                assertThat(new HashMap<>(map(session, protection))).isEqualTo(ENTRIES).hasSize(map.size());
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1, TCP, STRUCTURE", "1, SHARED_MEMORY, BLOCK", "3, LOCAL, STRUCTURE", "3, LOCAL, BLOCK"})
    void aQueueIsReadAndNotChanged(int nodes, Link link, Protection protection) {
        QueueOptions plain = QueueOptions.bounded(20).withSlotsPerSegment(4).withProtection(protection);
        List<Integer> elements = IntStream.range(0, 20).boxed().toList();
        try (TestCluster deployment = Clusters.start(nodes, link)) {
            for (QueueOptions options : List.of(plain, plain.acknowledged(TERM))) {
                String name = options.delivery().name();
                RemoteQueue<Integer> owned = RemoteQueue.open(deployment.session(WRITER), name, Codec.INT, options);
                RemoteQueue<Integer> queue = RemoteQueue.open(deployment.session(READER), name, Codec.INT, options);
                assertDenied(queue::take, () -> queue.offer(1));
                owned.addAll(elements);

                assertDenied(queue::poll, () -> queue.put(1), queue::clear, () -> queue.drainTo(new ArrayList<>()), () -> queue.remove(7));

                assertThat(queue.peek()).isZero();
                assertThat(queue.size()).isEqualTo(20);
                assertThat(queue).containsExactlyElementsOf(elements);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"1, TCP, STRUCTURE", "1, SHARED_MEMORY, BLOCK", "3, LOCAL, STRUCTURE", "3, LOCAL, BLOCK"})
    void aReaderMissesNothingDuringSplitsAndMerges(int nodes, Link link, Protection protection) {
        try (TestCluster deployment = Clusters.start(nodes, link)) {
            RemoteHashMap<Integer, Integer> owned = map(deployment.session(WRITER), Protection.STRUCTURE);
            owned.putAll(ENTRIES);
            RemoteHashMap<Integer, Integer> map = map(deployment.session(READER), protection);

            CompletableFuture<Void> resizing = CompletableFuture.runAsync(() -> {
                IntStream.range(1_000, Tier.of(1_500, 2_500)).forEach(key -> owned.set(key, 0));
                IntStream.range(1_000, Tier.of(1_500, 2_500)).forEach(owned::delete);
            });

            do {
                assertThat(map.getAll(ENTRIES.keySet())).isEqualTo(ENTRIES);
                assertThat(map.keySet().stream().filter(ENTRIES::containsKey)).containsExactlyInAnyOrderElementsOf(ENTRIES.keySet());
            } while (!resizing.isDone());
            resizing.join();
        }
    }

    @Test
    void theNodeRefusesAtomicsOnHeapsAndTheCatalogue_butNotOnOtherNamedMemory() {
        try (TestCluster deployment = Clusters.start(2, Link.LOCAL)) {
            Session owner = deployment.session(WRITER);
            RemoteAddress root = owner.openHeap("heap", 64).root();
            RemoteAddress entry = owner.on(0).open("catalogue/heap/heap").address();
            RemoteAddress counter = owner.openOrCreate("counter", 64).address();
            Session session = deployment.session(NO_WRITE);
            Function<RemoteAddress, Lease> atomic =
                    word -> session.acquire(LeaseRequest.of(word, 8, Set.of(AccessRight.ATOMIC), LeaseMode.UNCHECKED, TERM));

            assertDenied(() -> atomic.apply(root).close(), () -> atomic.apply(entry).close());
            assertThat(atomic.apply(counter).fetchAndAdd(0, 1)).isZero();
        }
    }

    @Test
    void aRefusedDestroyKeepsTheName_thoughTheCatalogueMayBeWritten() {
        AccessPolicy heapsOnly = (principal, target, rights) -> target.kind() != AccessPolicy.Kind.HEAP
                || Clusters.POLICY.allows(principal, target, rights);
        try (TestCluster deployment = Clusters.start(2, Link.LOCAL, NodeOptions.ofMemory(16 << 20).withPolicy(heapsOnly))) {
            map(deployment.session(WRITER), Protection.STRUCTURE).put(1, 2);

            assertDenied(() -> deployment.session(READER).destroyHeap("stock"));

            assertThat(map(deployment.session(WRITER), Protection.STRUCTURE).get(1)).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void anOpenHandleWrites_onceThePolicyAllowsIt(int nodes) {
        AtomicBoolean isPromoted = new AtomicBoolean();
        AccessPolicy policy = (principal, target, rights) -> isPromoted.get() || Clusters.POLICY.allows(principal, target, rights);
        try (TestCluster deployment = Clusters.start(nodes, Link.LOCAL, NodeOptions.ofMemory(16 << 20).withPolicy(policy))) {
            map(deployment.session(WRITER), Protection.STRUCTURE).putAll(ENTRIES);
            RemoteHashMap<Integer, Integer> map = map(deployment.session(READER), Protection.STRUCTURE);
            assertThat(map.getAll(ENTRIES.keySet())).isEqualTo(ENTRIES);
            assertDenied(map::clear);

            isPromoted.set(true);

            assertThat(map.removeAll(ENTRIES.keySet())).isEqualTo(ENTRIES.size());
            assertThat(map.size()).isZero();
        }
    }
}
