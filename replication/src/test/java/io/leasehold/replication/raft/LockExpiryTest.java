package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.replication.state.LockChange;
import io.leasehold.replication.state.LockTable;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class LockExpiryTest {
    private long nowNanos;
    private final LockExpiry expiry = new LockExpiry(() -> nowNanos);

    private List<LockChange> dueAt(long millis, long renewedIndex) {
        nowNanos = TimeUnit.MILLISECONDS.toNanos(millis);
        return expiry.due(List.of(new LockTable.Row("a", new UUID(1, 2), "p", 1, 900, renewedIndex)));
    }

    @Test
    void aFastLeaderOutwaitsASlowHolder_fromWhenItSeesTheLastRenewal() {
        assertThat(dueAt(5000, 1)).isEmpty();
        assertThat(dueAt(7000, 2)).isEmpty();
        assertThat(dueAt(8099, 2)).isEmpty();
        assertThat(dueAt(8100, 2)).containsExactly(new LockChange.Expire("a", 2));
    }
}
