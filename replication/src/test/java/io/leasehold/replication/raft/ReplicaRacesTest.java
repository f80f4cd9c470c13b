package io.leasehold.replication.raft;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.reflect.Reflection;
import io.leasehold.lease.DurableNode;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.server.DivisionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Ratis deposes and closes replicas on its own threads, and its getters throw if they meet that. The node must not stop for it.
@Timeout(180)
@Tag("system")
final class ReplicaRacesTest {
    private static final int GROUP = 1;

    @Test
    void aReplicaThatRatisHasClosedStartsAgain_withItsData(@TempDir Path root) throws Exception {
        try (TestCluster cluster = TestCluster.durable(root, 2).startAll()) {
            var client = cluster.connect();
            var map = client.map("map", Codec.INT, Codec.INT).timeout(LONG).replicasOn(0, 1).open();
            map.put(1, 1);
            Replicas.awaitInSync(client, GROUP, 0, 1);
            DurableNode follower = cluster.node(1 - Replicas.leader(client, GROUP)).durable();
            Groups groups = (Groups) Wakeup.field(follower.getClass(), "groups").get(follower);
            RunningReplica closed = (RunningReplica) ((Map<?, ?>) Wakeup.field(Groups.class, "running").get(groups)).get(GROUP);

            closed.division().close();

            assertThat(closed.hasWork(0)).as("a round that has not seen it close yet").isTrue();
            assertThat(closed.nextIndex()).isPositive();
            Await.until(LONG, "the node replaces the replica", () -> !closed.proposer().equals(groups.proposer(GROUP)));
            assertThat(map.put(1, 2)).as("a write needs both replicas").isOne();
            assertThat(follower.whenEnded()).isNotDone();
        }
    }

    @Test
    void aNodeWhoseReplicaKeepsClosingStops_andSaysWhy(@TempDir Path root) throws Exception {
        try (TestCluster cluster = TestCluster.durable(root, 1).timeouts(new Timeouts(Duration.ofMillis(200))).startAll()) {
            cluster.connect().counter("visits").timeout(LONG).replicas(1).open().set(1);
            DurableNode node = cluster.node(0).durable();
            Map<?, ?> running = (Map<?, ?>) Wakeup.field(Groups.class, "running").get(Wakeup.field(node.getClass(), "groups").get(node));

            for (int round = 0; round < 10 && !node.whenEnded().isDone(); round++) {
                RunningReplica closed = (RunningReplica) running.get(GROUP);
                closed.stop();
                closed.division().close();
                Await.until(LONG, "the node reacts",
                        () -> node.whenEnded().isDone() || (running.get(GROUP) instanceof RunningReplica next && !next.equals(closed)));
            }
            assertThatThrownBy(() -> node.whenEnded().getNow(null)).hasMessageContaining("group 1 has failed again");
        }
    }

    @Test
    void aLeaderThatIsDeposedWhileItListsItsFollowersHasNone() {
        assertThat(RunningReplica.followers(failingInTerm(2))).isEmpty();
    }

    @Test
    void aFailureWithinOneTermIsNotHidden() {
        assertThatIllegalStateException().isThrownBy(() -> RunningReplica.followers(failingInTerm(1)));
    }

    /// A leader of term 1. Ratis has no hook between its reading of the role and its check of the term.
    private static DivisionInfo failingInTerm(long later) {
        AtomicLong term = new AtomicLong(1);
        return Reflection.newProxy(DivisionInfo.class, (_, method, _) -> {
            if (method.getName().equals("getCurrentTerm")) {
                return term.get();
            }
            term.set(later);
            throw new IllegalStateException("an assertion of Ratis");
        });
    }
}
