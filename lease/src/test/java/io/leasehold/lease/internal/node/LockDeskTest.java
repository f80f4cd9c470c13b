package io.leasehold.lease.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Lease;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.names.LockCells;
import io.leasehold.lease.internal.names.ReservedNames;
import java.time.Duration;
import java.util.Optional;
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

    private Optional<Lease.OfLock> take(NamedMemory known, long clientMicros) {
        return session.takeFreeLock(NAME, known, TERM, TERM, clientMicros);
    }

    @Test
    void itStoresTheTokenAndTheMark_andNoClockTakesTheTokenBackOrFarAhead() {
        try (Lease lease = take(null, 5).orElseThrow().lease()) {
            assertThat(lease.fetchAndAdd(0, 0)).isEqualTo(5);
            assertThat(lease.fetchAndAdd(Long.BYTES, 0)).isEqualTo(ReservedNames.LOCK_MARK);
        }
        Lease.OfLock behind = take(null, Long.MIN_VALUE).orElseThrow();
        behind.lease().close();
        assertThat(behind.token()).isEqualTo(6);
        assertThat(take(null, Long.MAX_VALUE).orElseThrow().token()).isBetween(7L, System.currentTimeMillis() * 1000);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, LockCells.CELL_BYTES})
    void aLeaseOnEitherCellIsAHold(int cell) {
        NamedMemory lock = session.openOrCreate(NAME, ReservedNames.LOCK_BYTES);
        try (Lease _ = session.acquireWrite(lock.address().plus(cell), LockCells.CELL_BYTES, TERM)) {
            assertThat(take(null, 5)).isEmpty();
        }
        assertThat(take(lock, 1).orElseThrow().token()).isOne();
    }

    @Test
    void aLockThatWasFreedIsNotTakenForItsSuccessor() {
        NamedMemory freed = session.openOrCreate(NAME, ReservedNames.LOCK_BYTES);
        session.freeNamed(NAME);
        assertThatThrownBy(() -> take(freed, 5)).isInstanceOf(NoSuchNameException.class);
        NamedMemory _ = session.openOrCreate(NAME, ReservedNames.LOCK_BYTES);
        assertThatThrownBy(() -> take(freed, 5)).isInstanceOf(NoSuchNameException.class);
    }

    @Test
    void otherMemoryIsNoLock() {
        NamedMemory _ = session.openOrCreate("plain", ReservedNames.LOCK_BYTES);
        assertThatIllegalArgumentException().isThrownBy(() -> session.takeFreeLock("plain", null, TERM, TERM, 5));
    }

    @Test
    void aReaderRaisesNoToken() {
        AccessPolicy policy = (principal, _, rights) -> !principal.equals("reader") || rights.equals(Set.of(AccessRight.READ));
        try (MemoryNode guarded = MemoryNode.start(NodeOptions.ofMemory(16 << 20).withPolicy(policy));
                Session owner = Session.connect(guarded.address(), SessionOptions.defaults());
                Session reader = Session.connect(guarded.address(), SessionOptions.defaults().withPrincipal("reader"))) {
            NamedMemory lock = owner.openOrCreate(NAME, ReservedNames.LOCK_BYTES);
            assertThatThrownBy(() -> reader.takeFreeLock(NAME, null, TERM, TERM, 5)).isInstanceOf(AccessDeniedException.class);
            assertThat(owner.acquireWrite(lock, TERM).fetchAndAdd(0, 0)).isZero();
        }
    }
}
