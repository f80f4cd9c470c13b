package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.lease.LeaseException;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.RemoteCache.Reservation;
import io.leasehold.structures.internal.protocol.map.ManagedCallCodes;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
@Tag("system")
final class CacheReservationsTest {
    @AutoClose
    private final TestCluster cluster = TestCluster.inMemory(3).startAll();
    private final RemoteCache<Integer, String> cache = open();
    private final RemoteCache<Integer, String> other = open();

    private RemoteCache<Integer, String> open() {
        return cluster.connect().cache("cache", Codec.INT, Codec.UTF_8).timeout(TestCluster.LONG).open();
    }

    @Test
    void theFirstValueIsStored_andNobodyWaitsOrTakesAPlace() {
        var first = cache.reserve(1);
        var second = other.reserve(1);
        assertThat(cache.size()).isZero();
        assertThatIllegalArgumentException().isThrownBy(() -> second.fill("x".repeat(2 << 20)));

        assertThat(List.of(second.fill("second"), first.fill("first"))).containsExactly(true, false);

        assertThat(cache.get(1)).isEqualTo("second");
        assertThat(cache.reserve(1)).isNull();
    }

    @Test
    void eachChangeOfTheKeyEndsAReservation() {
        for (Runnable change : List.<Runnable>of(() -> other.remove(1), other::clear, () -> other.clearPartition(other.partitionOf(1)))) {
            var before = cache.reserve(1);
            change.run();
            var after = other.reserve(1);
            assertThat(before.fill("stale")).isFalse();
            assertThat(after.fill("fresh")).isTrue();
            cache.remove(1);
        }
    }

    /// The node forgets a claim that has lapsed when it gives out another.
    @Test
    void itIsRenewed_andAClosedOneHoldsNoLoaderUp() {
        var slow = cache.reserve(1);
        int neighbour = IntStream.iterate(2, key -> key + 1).filter(key -> cache.partitionOf(key) == cache.partitionOf(1)).findFirst()
                .orElseThrow();
        cache.put(-1, "timer", Duration.ofNanos(ManagedCallCodes.CLAIM_NANOS).plusMillis(500));
        Await.until(TestCluster.LONG, "a claim would have lapsed", () -> cache.get(-1) == null);
        cache.reserve(neighbour).close();

        assertThat(slow.fill("slow")).isTrue();
        assertThat(other.get(neighbour, _ -> "loaded")).isEqualTo(cache.get(neighbour));
    }

    /// The claim after the move or restart must not pass for the one before it.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReservationFromBeforeAMoveOrRestartStoresNothingStale(boolean restarts) {
        List<Reservation<String>> before = IntStream.range(0, 60).mapToObj(cache::reserve).toList();
        if (restarts) {
            cluster.stop(1);
            cluster.start(1);
        } else {
            cluster.operator(0, 1, 2).drain(1, false);
        }
        IntStream.range(0, 60).forEach(other::remove);
        List<Reservation<String>> after = IntStream.range(0, 60).mapToObj(other::reserve).toList();

        assertThat(before).noneMatch(reservation -> reservation.fill("stale"));
        assertThat(after).allMatch(reservation -> reservation.fill("fresh"));
    }

    @Test
    void atAFullNodeAFillEndsItsReservationWithoutAFailure() {
        try (TestCluster small = TestCluster.inMemory(1).memory(16 << 20).startAll()) {
            var full = small.connect().cache("cache", Codec.INT, Codec.BYTES).timeout(TestCluster.LONG).open();
            var ballast = small.connect().map("ballast", Codec.INT, Codec.BYTES).open();
            assertThatExceptionOfType(LeaseException.class)
                    .isThrownBy(() -> IntStream.range(0, 1000).forEach(key -> ballast.set(key, new byte[100_000])));

            assertThat(IntStream.range(0, 40)).allMatch(key -> full.reserve(key).fill(new byte[500_000]));

            assertThat(full.size()).isLessThan(20);
            assertThat(IntStream.range(0, 40)).allMatch(key -> full.get(key, _ -> new byte[1]) != null);
            assertThat(full.fallbacks()).isZero();
        }
    }

    @Test
    void aPartitionIsClearedByItself() {
        IntStream.range(0, 300).forEach(key -> cache.put(key, "value"));
        assertThat(cache.partitions()).isGreaterThan(1);

        other.clearPartition(1);

        assertThat(cache.asMap().keySet()).hasSizeLessThan(300)
                .isEqualTo(IntStream.range(0, 300).filter(key -> cache.partitionOf(key) != 1).boxed().collect(Collectors.toSet()));
        assertThatExceptionOfType(IndexOutOfBoundsException.class).isThrownBy(() -> cache.clearPartition(cache.partitions()));
    }
}
