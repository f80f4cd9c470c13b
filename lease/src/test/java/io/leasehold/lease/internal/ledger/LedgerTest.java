package io.leasehold.lease.internal.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.names.ReservedNames;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LedgerTest {
    private static final long MIB = 1 << 20;

    private final Queue<Runnable> background = new ArrayDeque<>();
    private long nanos;
    private final Budget budget = new Budget(256 * MIB, background::add, () -> nanos);
    private final Ledger ledger = new Ledger(budget);
    private final Payer payer = ledger.payer("shop");

    private Charge cache(String name, long bytes, int uses) {
        AtomicReference<Charge> self = new AtomicReference<>();
        self.set(payer.evictable(Purpose.CACHES, name, wanted -> self.get().set(Math.max(0, self.get().bytes() - wanted))));
        IntStream.range(0, uses).forEach(_ -> self.get().usage().note());
        self.get().set(bytes);
        return self.get();
    }

    private void evict() {
        while (!background.isEmpty()) {
            background.remove().run();
        }
    }

    @Test
    void whatIsEvictableMakesWayForStoredData_butKeepsALittle() {
        Charge cache = cache("pages", 90 * MIB, 0);
        assertThat(payer.mayStore(96 * MIB)).isTrue();
        assertThat(payer.mayStore(96 * MIB + 1)).isFalse();
        payer.charge(Purpose.JOBS, "mails").set(96 * MIB);
        assertThat(budget.isMakingWay()).isTrue();
        evict();
        assertThat(cache.bytes()).isBetween(5 * MIB, 8 * MIB);
        assertThat(payer.mayStore(1)).isFalse();
        assertThat(payer.mayBuffer(32 * MIB)).isTrue();
    }

    @Test
    void cachesShareByTheirRecentUse() {
        Charge once = cache("once busy", 60 * MIB, 1_000_000);
        nanos += Duration.ofMinutes(10).toNanos();
        Charge busy = cache("busy", 90 * MIB, 3000);
        Charge calm = cache("calm", 90 * MIB, 1000);
        evict();
        assertThat(busy.bytes()).isGreaterThan(2 * calm.bytes());
        assertThat(calm.bytes()).isGreaterThan(2 * once.bytes());
        assertThat(once.bytes()).isPositive();
    }

    @Test
    void cachesMakeWayForALongCall() {
        Charge _ = cache("pages", 90 * MIB, 0);
        assertThat(payer.mayBuffer(120 * MIB)).isFalse();
        budget.want(120 * MIB);
        evict();
        assertThat(payer.mayBuffer(120 * MIB)).isTrue();
    }

    @Test
    void aQuotaCoversAllOfAPrincipalsStructures() {
        payer.setQuota(8 * MIB);
        payer.charge(Purpose.JOBS, "a").set(4 * MIB);
        payer.charge(Purpose.JOBS, "b").set(4 * MIB);
        assertThat(payer.mayStore(1)).isFalse();
        assertThat(cache("pages", 2 * MIB, 0).mustShrink()).isTrue();
        assertThat(ledger.payer("other").mayStore(MIB)).isTrue();
    }

    @Test
    void longResponsesMakeWay_theOldestFirst() {
        byte[] response = new byte[1_000_000];
        new Random(1).nextBytes(response);
        try (KeptResponses<Integer> kept = new KeptResponses<>(payer, "documents")) {
            for (int lane = 0; lane < 200; lane++) {
                kept.keep(lane, 7, response);
                evict();
            }
            assertThat(kept.find(0, 7)).isNull();
            assertThat(kept.find(199, 7)).isEqualTo(response);
            assertThat(kept.find(199, 6)).isNull();
            assertThat(ledger.report().usedBytes()).isBetween(80 * MIB, 96 * MIB);
        }
        assertThat(ledger.report().items()).isEmpty();
    }

    @Test
    void aNodeReportsItsCharges_andGivesThemBackWhenItCloses() {
        long room = budget.storedRoom();
        Charge jobs = payer.charge(Purpose.JOBS, "mails");
        jobs.set(MIB);
        ledger.payer(ReservedNames.APPLIER_PREFIX + "secret").charge(Purpose.BOOKKEEPING, "").set(5);
        assertThat(ledger.report().items())
                .containsExactly(new HeapReport.Item("jobs", "shop", "mails", MIB), new HeapReport.Item("bookkeeping", "", "", 5));
        ledger.close();
        jobs.add(1);
        payer.charge(Purpose.JOBS, "late").set(1);
        assertThat(budget.storedRoom()).isEqualTo(room);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, Pieces.PIECE_BYTES, Pieces.PIECE_BYTES + 1, 2 * Pieces.PIECE_BYTES, 530_000})
    void piecesKeepTheirBytes(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        assertThat(Pieces.of(bytes).joined()).isEqualTo(bytes);
        assertThat(Pieces.of(bytes).length()).isEqualTo(length);
    }
}
