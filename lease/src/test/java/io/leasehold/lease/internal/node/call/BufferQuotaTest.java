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
