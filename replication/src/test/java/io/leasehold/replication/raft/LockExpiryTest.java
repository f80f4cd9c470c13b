package io.leasehold.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.replication.state.LockChange;
import io.leasehold.replication.state.LockTable;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LockExpiryTest {
    private long nowNanos;
    private final LockExpiry expiry = new LockExpiry(() -> nowNanos);

    private List<LockChange> dueAt(long millis, long renewedIndex) {
        nowNanos = TimeUnit.MILLISECONDS.toNanos(millis);
        return expiry.due(List.of(new LockTable.Countdown(900, new LockChange.Expire("a", renewedIndex))));
    }

    @Test
    void aFastLeaderOutwaitsASlowHolder_fromWhenItSeesTheLastRenewal() {
        assertThat(dueAt(5000, 1)).isEmpty();
        assertThat(dueAt(7000, 2)).isEmpty();
        assertThat(dueAt(8099, 2)).isEmpty();
        assertThat(dueAt(8100, 2)).containsExactly(new LockChange.Expire("a", 2));
    }

    @Test
    void overdueClientsShareOneChange_andALongerTermGoesOn() {
        List<LockChange.Overdue> clients = IntStream.range(0, 3).mapToObj(id -> new LockChange.Overdue(new UUID(0, id), 1)).toList();
        List<LockTable.Countdown> countdowns = IntStream.range(0, 3).mapToObj(
                id -> new LockTable.Countdown(id < 2 ? 900 : 901, new LockChange.ExpireClients(List.of(clients.get(id))))).toList();
        assertThat(expiry.due(countdowns)).isEmpty();
        nowNanos = TimeUnit.MILLISECONDS.toNanos(1100);
        assertThat(expiry.due(countdowns)).containsExactly(new LockChange.ExpireClients(clients.subList(0, 2)));
    }
}
