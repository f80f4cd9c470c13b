package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseException.Effect;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A bulk operation that fails midway keeps the class of its failure, and does not claim that it changed nothing.
@Timeout(120)
final class PartialBulkTest {
    private final TestCluster deployment = Clusters.start(1, Link.LOCAL, NodeOptions.ofMemory(4 << 20));
    private final Session session = deployment.session(Clusters.WRITER);

    @AfterEach
    void close() {
        deployment.close();
    }

    private static void assertFails(ThrowingCallable call, Class<? extends LeaseException> type, Effect effect) {
        assertThatThrownBy(call).isInstanceOfSatisfying(type, e -> assertThat(e.effect()).isEqualTo(effect));
    }

    @Test
    void putAllFillsTheNode() {
        RemoteHashMap<Integer, byte[]> map = RemoteHashMap.open(session, "it", Codec.INT, Codec.BYTES);
        Map<Integer, byte[]> entries = IntStream.range(0, 1000).boxed().collect(Collectors.toMap(i -> i, _ -> new byte[8000]));

        assertFails(() -> map.putAll(entries), CapacityException.class, Effect.UNKNOWN);

        assertThat(map.size()).isBetween(1, 999);
    }

    @ParameterizedTest
    @CsvSource({"1, NONE", "2, UNKNOWN"})
    void aStructureIsDestroyedAtSomeStep(int step, Effect effect) {
        assertFails(() -> filledMap().values().removeIf(destroysAt(step)), NoSuchNameException.class, effect);
        Predicate<Integer> destroys = destroysAt(step);
        assertFails(() -> filledMap().replaceAll((key, _) -> destroys.test(key) ? 7 : 8), NoSuchNameException.class, effect);
        RemoteQueue<Integer> queue = RemoteQueue.open(session, "it", Codec.INT);
        queue.addAll(List.of(1, 2, 3));
        assertFails(() -> queue.removeIf(destroysAt(step)), NoSuchNameException.class, effect);
    }

    private RemoteHashMap<Integer, Integer> filledMap() {
        RemoteHashMap<Integer, Integer> map = RemoteHashMap.open(session, "it", Codec.INT, Codec.INT);
        map.putAll(Map.of(1, 1, 2, 2, 3, 3));
        return map;
    }

    private Predicate<Integer> destroysAt(int step) {
        AtomicInteger steps = new AtomicInteger();
        return _ -> {
            if (steps.incrementAndGet() == step) {
                session.destroyHeap("it");
            }
            return true;
        };
    }
}
