package io.leasehold.lease.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Cluster;
import io.leasehold.lease.Lease;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NameEntry;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.names.FoundLock;
import io.leasehold.lease.internal.names.LockCells;
import io.leasehold.lease.internal.names.ReservedNames;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The node takes a lock for a client only if that is free, and the client's to take.
final class LockDeskTest {
    private static final String NAME = ReservedNames.LOCK_PREFIX + "a";
    private static final Duration TERM = Duration.ofSeconds(30);

    @AutoClose
    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20));
    @AutoClose
    private final Session session = Session.connect(node.address(), SessionOptions.defaults());

    private FoundLock<Lease> take(long nonce, long clientMicros) {
        return session.takeFreeLock(NAME, nonce, TERM, TERM, clientMicros);
    }

    @Test
    void itStoresTheTokenAndTheMark_andNoClockTakesTheTokenBackOrFarAhead() {
        try (Lease lease = take(0, 5).lease()) {
            assertThat(lease.fetchAndAdd(0, 0)).isEqualTo(5);
            assertThat(lease.fetchAndAdd(Long.BYTES, 0)).isEqualTo(ReservedNames.LOCK_MARK);
        }
        FoundLock<Lease> behind = take(0, Long.MIN_VALUE);
        behind.lease().close();
        assertThat(behind.token()).isEqualTo(6);
        assertThat(take(0, Long.MAX_VALUE).token()).isBetween(7L, System.currentTimeMillis() * 1000);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, LockCells.CELL_BYTES})
    void aLeaseOnEitherCellIsAHold(int cell) {
        NamedMemory lock = session.openOrCreate(NAME, ReservedNames.LOCK_BYTES);
        try (Lease _ = session.acquireWrite(lock.address().plus(cell), LockCells.CELL_BYTES, TERM)) {
            assertThat(take(0, 5).lease()).isNull();
            assertThat(take(0, 5).memory().get().address()).isEqualTo(lock.address());
        }
        assertThat(take(0, 1).token()).isOne();
    }

    @Test
    void itCreatesAndFollowsTheEntryOfAClustersLock_whichAClientsLookupFindsToo() {
        FoundLock<Lease> first = take(-1, 5);
        assertThat(take(-2, 5).lease()).isNull();
        try (Session cluster = Session.connect(Cluster.parse(node.address().toString()), SessionOptions.defaults())) {
            assertThat(cluster.open(NAME).address()).isEqualTo(first.memory().get().address());
        }
        assertThat(session.names()).map(NameEntry::name).containsExactly(NAME + "@1fffffffffffff", "catalogue/named memory/" + NAME);
    }

    @Test
    void itLeavesAnEntryThatLeadsNowhereToTheClient() {
        NamedMemory _ = session.openOrCreate("catalogue/named memory/" + NAME, ReservedNames.ENTRY_BYTES);
        assertThat(take(-1, 5)).isNull();
        assertThat(session.takeFreeLock(NAME + "a".repeat(220), -1, TERM, TERM, 5)).isNull();
        assertThat(session.names()).hasSize(1);
    }

    @Test
    void otherMemoryIsNoLock() {
        NamedMemory _ = session.openOrCreate("plain", ReservedNames.LOCK_BYTES);
        assertThatIllegalArgumentException().isThrownBy(() -> session.takeFreeLock("plain", 0, TERM, TERM, 5));
    }

    @Test
    void aReaderRaisesNoToken() {
        AccessPolicy policy = (principal, _, rights) -> !principal.equals("reader") || rights.equals(Set.of(AccessRight.READ));
        try (MemoryNode guarded = MemoryNode.start(NodeOptions.ofMemory(16 << 20).withPolicy(policy));
                Session owner = Session.connect(guarded.address(), SessionOptions.defaults());
                Session reader = Session.connect(guarded.address(), SessionOptions.defaults().withPrincipal("reader"))) {
            NamedMemory lock = owner.openOrCreate(NAME, ReservedNames.LOCK_BYTES);
            assertThatThrownBy(() -> reader.takeFreeLock(NAME, 0, TERM, TERM, 5)).isInstanceOf(AccessDeniedException.class);
            assertThat(reader.takeFreeLock(NAME, -1, TERM, TERM, 5)).isNull();
            assertThat(owner.names()).hasSize(1);
            assertThat(owner.acquireWrite(lock, TERM).fetchAndAdd(0, 0)).isZero();
        }
    }
}
