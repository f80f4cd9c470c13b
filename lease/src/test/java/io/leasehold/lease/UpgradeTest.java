package io.leasehold.lease;

import static io.leasehold.lease.NodeFixture.MILLI;
import static io.leasehold.lease.NodeFixture.assertFailed;
import static io.leasehold.lease.NodeFixture.granted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.LeaseException.Effect;
import io.leasehold.lease.contract.Fabric;
import io.leasehold.lease.contract.LeaseMutationTest;
import io.leasehold.lease.contract.Setting;
import io.leasehold.lease.contract.Upgrading;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.ControlMessage.Upgrade;
import io.leasehold.lease.internal.protocol.WordBits;
import io.leasehold.rdma.Link;
import io.leasehold.testkit.Await;
import io.leasehold.testkit.simulation.FaultyPackage;
import io.leasehold.testkit.simulation.PlantedFault;
import io.leasehold.testkit.simulation.PlantedFault.Change;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The edges of P14 ([Upgrading]), and the mutants that it must kill.
@Timeout(120)
final class UpgradeTest {
    private static final Duration TERM = Duration.ofSeconds(50);
    private static final Set<AccessRight> ALL = Set.of(AccessRight.values());

    private final MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(4 << 20).withPolicy(new AccessPolicy() {
        @Override
        public boolean allows(String principal, Target target, Set<AccessRight> rights) {
            return !principal.equals("reader") || rights.equals(Set.of(AccessRight.READ));
        }

        @Override
        public Quota quota(String principal) {
            return principal.equals("frugal") ? new Quota(0, 1, 1) : Quota.UNLIMITED;
        }
    }));
    private final List<Session> sessions = new ArrayList<>();
    private final Session session = connect("");
    private final NamedMemory memory = session.openOrCreate("memory", 64);

    private Session connect(String principal) {
        sessions.add(Session.connect(node.address(), SessionOptions.defaults().withPrincipal(principal)));
        return sessions.getLast();
    }

    @AfterEach
    void close() {
        sessions.forEach(Session::close);
        node.close();
    }

    private static long read(Lease lease) {
        long[] word = new long[1];
        lease.read(0, MemorySegment.ofArray(word));
        return word[0];
    }

    @Test
    void p14_holds() {
        LeaseMutationTest.holds(Upgrading::new, new Upgrading.Scenes().get(), Setting.on(Fabric.LOCAL));
    }

    @Test
    void p14_fails_whenTheSecondUpgraderWaits() {
        assertDetects("memory.RangeLocks.upgrade", "hasRival", "the second upgrader fails at once");
    }

    @ParameterizedTest
    @Tag("long")
    @CsvSource({"memory.RangeLocks.upgrade, forEachConflicting, 'the upgrade, beside a reader, was answered'",
        "grant.LeaseCommit.tryDrop, refuseUpgrades, an upgrade fails when its lease ends"})
    void p14_fails_whenTheNodeSkips(String method, String call, String expected) {
        assertDetects(method, call, expected);
    }

    private static void assertDetects(String method, String skippedCall, String expected) {
        PlantedFault fault = PlantedFault.in("io.leasehold.lease.internal.node." + method, skippedCall, Change.SKIPPED);
        FaultyPackage.assertDetects(UpgradeTest.class, List.of(fault), UpgradeTest.class, "p14_holds", expected);
    }

    @Test
    void readersThatUpgradeLoseNoUpdate() {
        List<CompletableFuture<Void>> clients = List.of(session, session, connect(""), connect("")).stream()
                .map(client -> CompletableFuture.runAsync(() -> IntStream.range(0, 50).forEach(_ -> increment(client)),
                        Thread::startVirtualThread)).toList();
        clients.forEach(CompletableFuture::join);

        assertThat(read(session.acquireRead(memory, TERM))).isEqualTo(200);
    }

    private void increment(Session client) {
        while (true) {
            try (Lease shared = client.acquire(memory, LeaseRequest.read(memory.address(), 8, TERM).withPatience(TERM))) {
                long seen = read(shared);
                try (Lease exclusive = shared.upgrade(ALL, LeaseMode.EXCLUSIVE, TERM, TERM)) {
                    exclusive.twoSided().write(0, MemorySegment.ofArray(new long[] {seen + 1}));
                    return;
                }
            } catch (UpgradeConflictException e) {
                assertThat(e.effect()).isEqualTo(Effect.NONE);
                assertThat(e.isRetryable()).isFalse();
            }
        }
    }

    @Test
    void aRefusedUpgradeLeavesTheLease() {
        Lease reader = connect("reader").acquireRead(memory, TERM);
        Lease frugal = connect("frugal").acquireRead(memory, TERM);
        Lease own = session.acquireRead(memory, TERM);

        assertThatThrownBy(() -> reader.upgrade(reader.rights(), LeaseMode.EXCLUSIVE, TERM, TERM))
                .isInstanceOf(AccessDeniedException.class);
        assertThatThrownBy(() -> frugal.upgrade(TERM)).isInstanceOf(CapacityException.class).hasMessageContaining("quota");
        assertThatThrownBy(() -> own.upgrade(ALL, LeaseMode.EXCLUSIVE, TERM, Duration.ofMillis(1)))
                .isExactlyInstanceOf(LeaseConflictException.class);
        assertThatThrownBy(() -> own.upgrade(Set.of(AccessRight.WRITE), LeaseMode.SHARED, TERM, TERM)).hasMessageContaining("all rights");
        assertThatThrownBy(() -> own.upgrade(ALL, LeaseMode.UNCHECKED, TERM, TERM)).isInstanceOf(IllegalArgumentException.class);

        assertThat(List.of(reader, frugal, own)).allSatisfy(lease -> assertThat(read(lease)).isZero());
        assertThat(node.counts().lockedRanges()).isEqualTo(3);
    }

    @Test
    void anUpgradeObeysTheRulesOfHeaps() {
        RemoteHeap heap = session.openHeap("heap", 64);
        Lease shared = heap.acquire(LeaseRequest.read(heap.root(), 64, TERM));

        assertThatThrownBy(() -> shared.upgrade(ALL, LeaseMode.SHARED, TERM, TERM)).isInstanceOf(AccessDeniedException.class);
        assertThat(shared.upgrade(TERM).fetchAndAdd(0, 1)).isZero();
    }

    @Test
    void aLeaseOnFreedMemoryIsNotUpgradedOntoItsSuccessor() {
        Lease stale = session.acquireRead(memory, TERM);
        session.freeNamed("memory");
        session.openOrCreate("memory", 64);

        assertThatThrownBy(() -> stale.upgrade(TERM)).isInstanceOf(LeaseExpiredException.class);
    }

    @Test
    void theUpgradeOfAnAutomaticallyExtendedLeaseIsExtendedToo() {
        Lease shared = session.acquire(memory, LeaseRequest.read(memory.address(), 64, TERM).autoExtended());
        Lease exclusive = shared.upgrade(Duration.ofSeconds(2));
        shared.close();

        Await.until(TERM, "an extension", () -> session.counts().extensions() > 0);
        assertThat(exclusive.fetchAndAdd(0, 1)).isZero();
    }

    @Test
    void anUpgradeWaitsAsLongAsItsLeaseIsExtended_andHasItsTermFromTheGrant() {
        try (NodeFixture fixture = new NodeFixture(Link.LOCAL)) {
            RawClient client = fixture.client();
            long offset = NodeFixture.allocate(client, 64);
            Granted base = granted(client, NodeFixture.acquire(offset, 64, NodeFixture.READ, LeaseMode.SHARED, 10 * MILLI, 0));
            Granted other = granted(client, NodeFixture.acquire(offset, 64, NodeFixture.READ, LeaseMode.SHARED, 30 * MILLI, 0));
            long first = client.send(exclusive(base, 5));
            client.settle();
            fixture.pass(11 * MILLI);
            assertFailed(client.await(first), Reason.LEASE_ENDED);

            base = granted(client, NodeFixture.acquire(offset, 64, NodeFixture.READ, LeaseMode.SHARED, 10 * MILLI, 0));
            long second = client.send(exclusive(base, 5));
            client.settle();
            client.swapWord(base.word(), WordBits.word(base.era(), 10), WordBits.word(base.era(), 100));
            fixture.pass(other.beginNanos() + 31 * MILLI - base.beginNanos());
            Granted upgrade = (Granted) client.await(second);
            assertThat(upgrade.beginNanos() + upgrade.units() * upgrade.unitNanos()).isEqualTo(upgrade.nodeNanos() + 5 * MILLI);

            Granted longest = granted(client, exclusive(upgrade, Long.MAX_VALUE / MILLI));
            assertThat(longest.beginNanos() + longest.units() * longest.unitNanos()).isEqualTo(base.endNanos());
        }
    }

    private static Upgrade exclusive(Granted base, long termMillis) {
        return new Upgrade(base.lease(), NodeFixture.ALL, LeaseMode.EXCLUSIVE, termMillis * MILLI, 1000 * MILLI);
    }
}
