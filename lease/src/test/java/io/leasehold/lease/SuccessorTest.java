package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A session that has ended is followed by one successor, which never overlaps with it.
@Timeout(120)
final class SuccessorTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    /// The node never ends a session by itself, so only a fence can.
    private static final NodeOptions NODE = NodeOptions.ofMemory(4 << 20).withTerms(Duration.ofHours(1), Duration.ofHours(1));

    private static Session connect(MemoryNode node, Link link) {
        return Session.connect(node.address(), SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link)));
    }

    private static void giveUp(Session session) {
        session.core().end(SessionState.End.UNREACHABLE, "the test gave the node up", null);
        session.whenEnded().join();
    }

    @ParameterizedTest
    @EnumSource(Link.class)
    void theNodeHasEndedThePredecessorWhenTheSuccessorIsReturned(Link link) {
        try (MemoryNode node = MemoryNode.start(NODE); Session session = connect(node, link)) {
            NamedMemory page = session.openOrCreate("page", 64);
            RemoteAddress own = session.allocate(64);
            Lease held = session.acquireWrite(page, Duration.ofHours(1));
            held.fetchAndAdd(0, 7);
            assertThat(session.successor(LONG).core()).isSameAs(session.core());

            giveUp(session);
            assertThat(node.counts().leases()).isOne();
            Session successor = session.successor(LONG);

            assertThat(node.counts().sessions()).isOne();
            assertThat(successor.acquireWrite(page, LONG).fetchAndAdd(0, 1)).isEqualTo(7);
            assertThat(session.isOpen()).isFalse();
            assertThatThrownBy(() -> held.fetchAndAdd(0, 1)).isInstanceOf(NodeUnavailableException.class);
            assertThatThrownBy(() -> successor.acquireRead(own, 64, LONG)).isInstanceOf(OutOfBoundsException.class);
        }
    }

    @Test
    void allCallersShareTheSuccessor_andItClosesWithTheSession() {
        try (MemoryNode node = MemoryNode.start(NODE)) {
            Session session = connect(node, Link.TCP);
            Session latest = session;
            for (int i = 0; i < 3; i++) {
                giveUp(latest);
                latest = session.successor(LONG);
                latest.close();
                assertThat(session.successor(LONG).core()).isSameAs(latest.core());
            }

            session.close();

            assertThat(latest.isOpen()).isFalse();
            assertThat(node.counts().sessions()).isZero();
            assertThatIllegalStateException().isThrownBy(() -> session.successor(LONG));
        }
    }

    @Test
    void aSuccessorReachesARestartedNode_whereOldHeapsAreLost() {
        MemoryNode node = MemoryNode.start(NODE);
        try (Session session = connect(node, Link.TCP)) {
            RemoteHeap heap = session.openHeap("heap", 64);
            node.close();
            session.whenEnded().join();
            assertThatThrownBy(() -> session.successor(Duration.ZERO))
                    .isInstanceOfSatisfying(NodeUnavailableException.class, e -> assertThat(e.isRetryable()).isTrue());

            DeviceOptions samePort = NODE.device().withAddress("127.0.0.1", node.address().port());
            try (MemoryNode restarted = MemoryNode.start(NODE.withDevice(samePort))) {
                Session successor = session.successor(LONG);

                assertThat(successor.epoch()).isEqualTo(restarted.epoch());
                assertThatThrownBy(() -> heap.in(successor))
                        .isInstanceOfSatisfying(NodeRestartedException.class, e -> assertThat(e.isRetryable()).isFalse());
            }
        }
    }

    @Test
    void inAClusterOnlyTheEndedPartIsReplaced() {
        try (MemoryNode zero = MemoryNode.start(NODE); MemoryNode one = MemoryNode.start(NODE.withNode(1));
                Cluster cluster = Cluster.of(List.of(zero.address(), one.address()));
                Session session = Session.connect(cluster, SessionOptions.defaults())) {
            session.openOrCreate("page", 64, new Placement.On(1));
            giveUp(session.on(1));
            session.on(1).successor(LONG);

            Session successor = session.successor(Duration.ZERO);

            assertThat(successor.on(0).core()).isSameAs(session.on(0).core());
            assertThat(successor.open("page").address().node()).isOne();
            assertThat(session.on(1).isOpen()).isFalse();
        }
    }
}
