package io.leasehold.lease.internal.node.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.lease.internal.ledger.Ledger;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BufferQuotaTest {
    private static final int PAYLOAD = 256 << 10;

    private final Budget budget = new Budget(256 << 20, Runnable::run, () -> 0);
    private final Ledger ledger = new Ledger(budget);

    private static List<BufferQuota.Reservation> fill(BufferQuota quota) {
        List<BufferQuota.Reservation> reserved = new ArrayList<>();
        assertThatThrownBy(() -> {
            while (true) {
                reserved.add(quota.reserveRequest(PAYLOAD, 2, reserved.size()));
            }
        }).isInstanceOf(RefusedException.class).hasMessageContaining("try again");
        return reserved;
    }

    @Test
    void aBurstLeavesHalfToOtherPrincipals_andItsOwnShortCallsGoOn() throws RefusedException {
        long room = budget.transientRoom();
        BufferQuota burst = new BufferQuota(ledger.payer("burst"));
        List<BufferQuota.Reservation> reserved = fill(burst);
        assertThat(budget.transientRoom()).isBetween(room / 2, room / 2 + 4 * PAYLOAD);
        burst.release(burst.reserveRequest(4096, 2, reserved.size()));

        BufferQuota other = new BufferQuota(ledger.payer("other"));
        List<BufferQuota.Reservation> others = fill(other);
        assertThat(others).hasSizeGreaterThan(reserved.size() / 3);
        others.forEach(other::release);
        reserved.forEach(burst::release);
        assertThat(budget.transientRoom()).isEqualTo(room);
    }

    @Test
    void aRequestThatCanNeverFitIsNotToldToWait() {
        assertThatThrownBy(() -> new BufferQuota(ledger.payer("")).reserveRequest(64 << 20, 6, 1)).isInstanceOf(RefusedException.class)
                .hasMessageContaining("-Xmx").hasMessageNotContaining("try again");
    }

    /// A stream's buffer grows with each refused attempt, so a request that waited for it to shrink would wait for ever.
    @Test
    void aRequestThatFitsAloneDoesNotWaitForTheShortCallsAndBuffersOfItsPrincipal() throws RefusedException {
        BufferQuota quota = new BufferQuota(ledger.payer(""));
        BufferQuota.Reservation _ = quota.reserveRequest(PAYLOAD, 1, 1);
        int longest = Math.toIntExact(budget.transientLimit() - (1 << 20) - 512);
        for (int payload : new int[] {longest / 2, longest}) {
            BufferQuota.Reservation reserved = quota.reserveRequest(payload, 1, 2);
            assertThat(budget.isFlooded()).isFalse();
            assertThatThrownBy(() -> quota.reserveRequest(payload, 1, 3)).hasMessageContaining("try again");
            quota.release(reserved);
        }
    }

    @Test
    void aFloodOfShortCallsHasABound() throws RefusedException {
        BufferQuota quota = new BufferQuota(ledger.payer(""));
        assertThatThrownBy(() -> {
            for (int calls = 0; calls < 1_000_000; calls++) {
                BufferQuota.Reservation _ = quota.reserveRequest(100, 2, calls);
            }
        }).isInstanceOf(RefusedException.class);
        assertThat(new BufferQuota(ledger.payer("other")).reserveRequest(100, 2, 1)).isEqualTo(BufferQuota.Reservation.NONE);
    }
}
