package io.leasehold.lease;

import static io.leasehold.testkit.simulation.PlantedFault.Change.SKIPPED;
import static io.leasehold.testkit.simulation.PlantedFault.Change.SKIPPED_AS_TRUE;

import io.leasehold.lease.internal.client.data.ChainLease;
import io.leasehold.lease.internal.client.data.SingleOperations;
import io.leasehold.lease.internal.client.data.WorkChain;
import io.leasehold.lease.internal.node.NodeRecoveryTest;
import io.leasehold.lease.internal.node.grant.IdTable;
import io.leasehold.lease.internal.node.grant.LeaseTerms;
import io.leasehold.lease.internal.node.grant.NodeLease;
import io.leasehold.lease.internal.node.grant.StaleDeadlines;
import io.leasehold.rdma.AccessFlag;
import io.leasehold.testkit.simulation.FaultyPackage;
import io.leasehold.testkit.simulation.PlantedFault;
import io.leasehold.testkit.simulation.PlantedFault.Change;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Defects that leases on remote memory were published with: each has a test, which passes, and which fails as soon as this library
/// has the defect.
@Timeout(120)
@Tag("long")
public final class PublishedFaultsTest {
    private static final String WRONGLY_REFUSED = "expected: SUCCESS.*but was: REM_ACCESS_ERR";
    private static final String WRONGLY_ALLOWED = "expected: REM_ACCESS_ERR.*but was: SUCCESS";
    /// The leases of all sessions.
    private static final Map<Object, Object> ALL = new ConcurrentHashMap<>();

    /// What was published, in place of what is here.
    enum Published {
        /// Whoever extends a lease does not look whether it was still there.
        A_DEAD_LEASE_IS_EXTENDED(ClientTest.class, "extensionOfAnEndedLeaseFailsAndTellsTheHolder",
                "Expecting code to raise a throwable",
                in("internal.client.session.LeaseWord.extend", "atomic", by("swapWithoutLooking"))),
        /// A deadline outlives its lease, and ends the one that has its place now.
        A_STALE_DEADLINE_ENDS_A_LATER_LEASE(MemoryNodeTest.class, "theDeadlineOfALeaseEndsNoLaterOne", WRONGLY_REFUSED,
                in("internal.node.grant.LeaseRegister.end", "cancel", SKIPPED),
                in("internal.node.grant.LeaseRegister.forget", "cancel", SKIPPED),
                in("internal.node.grant.LeaseRegister.live", "set", Change.replacedBy(StaleDeadlines.class, "setUnlessSet"))),
        /// A deadline that has moved ends the lease all the same.
        AN_EXTENSION_IS_OVERLOOKED(MemoryNodeTest.class, "anExtensionBeforeTheDeadlineWins", WRONGLY_REFUSED,
                in("internal.node.grant.LeaseCommit.isSettled", "isDone", SKIPPED_AS_TRUE)),
        /// A range is free while the window on it is bound.
        MEMORY_IS_RELEASED_BEFORE_ITS_WINDOW(MemoryNodeTest.class, "relinquishingKillsTheKeyBeforeTheAnswer", WRONGLY_ALLOWED,
                in("internal.node.grant.LeaseCommit.changeKeys", "close", SKIPPED),
                in("internal.node.fabric.WindowBacking.release", "discard", SKIPPED_AS_TRUE)),
        /// Only ranges that begin at the same byte exclude each other.
        RANGES_OVERLAP(MemoryNodeTest.class, "conflictingLeasesWaitInTurn", "Granted.*to be an instance of.*Failed",
                in("internal.node.memory.RangeLocks.claim", "forEachConflicting", SKIPPED)),
        /// A window for reading allows atomics.
        READ_LEASES_ALLOW_ATOMICS(MemoryNodeTest.class, "aReadLeaseAllowsNoAtomics", WRONGLY_ALLOWED,
                in("internal.node.grant.LeaseCommit.changeKeys", "access", by("accessWithAtomics"))),
        /// A lease is granted whether its range was opened or not.
        A_BIND_IS_NOT_CONFIRMED(NodeFaultsTest.class, "aLeaseIsGrantedWhenItsWindowIsBoundAndNotBefore",
                "the bind has failed.*but was: Granted",
                in("internal.node.grant.LeaseCommit.finishBegin", "isOpen", SKIPPED_AS_TRUE)),
        /// What a lease was granted on is not freed with it.
        MEMORY_LEAKS_ON_EXPIRY(NodeRecoveryTest.class, "aSilentSessionEndsWithAllThatItHolds", "expected: 0L.*but was: 1048576L",
                in("internal.node.SessionTable.end", "freeAll", SKIPPED)),
        /// Anybody may end a lease.
        OTHERS_END_A_LEASE(MemoryNodeTest.class, "aLeaseIsNotRelinquishedByAnotherSession", WRONGLY_REFUSED,
                in("internal.node.grant.LeaseRegister.begin", "add", by("addForAll")),
                in("internal.node.grant.PendingReleases.relinquish", "get", by("getOfAll")));

        private final Class<?> test;
        private final String method;
        private final String expected;
        private final List<PlantedFault> faults;

        Published(Class<?> test, String method, String expected, PlantedFault... faults) {
            this.test = test;
            this.method = method;
            this.expected = expected;
            this.faults = List.of(faults);
        }

        private static PlantedFault in(String place, String call, Change change) {
            return PlantedFault.in(PublishedFaultsTest.class.getPackageName() + "." + place, call, change);
        }

        private static Change by(String method) {
            return Change.replacedBy(PublishedFaultsTest.class, method);
        }
    }

    @ParameterizedTest
    @EnumSource
    void isNoticed(Published published) {
        FaultyPackage.assertDetects(PublishedFaultsTest.class, published.faults, published.test, published.method, published.expected);
    }

    // ---- what is called in place of what is here

    public static long swapWithoutLooking(SingleOperations operations, WorkChain.Kind kind, ChainLease lease, long remote, long expected,
            long desired) {
        operations.atomic(kind, lease, remote, expected, desired);
        return expected;
    }

    public static int accessWithAtomics(LeaseTerms terms) {
        return terms.access() | AccessFlag.REMOTE_ATOMIC.bit();
    }

    public static void addForAll(IdTable<Object> ofSession, Object lease) {
        ALL.put(((NodeLease) lease).id(), lease);
        ofSession.add(lease);
    }

    public static Object getOfAll(IdTable<Object> ofSession, long id) {
        return ALL.get(id);
    }
}
