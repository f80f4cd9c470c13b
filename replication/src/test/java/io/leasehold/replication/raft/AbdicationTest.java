package io.leasehold.replication.raft;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.DurableNode;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("system")
final class AbdicationTest {
    private static final int GROUP = 1;

    /// An append waits for ten election timeouts, and Ratis gives up a step-down after 5 s.
    @Test
    void aLeaderStepsDown_whileItsSenderWaitsForASilentFollower(@TempDir Path root) throws Exception {
        try (TestCluster cluster = TestCluster.durable(root, 3).timeouts(new Timeouts(Duration.ofSeconds(2))).partitionable().startAll()) {
            var client = cluster.connect();
            var map = client.map("map", Codec.INT, Codec.INT).timeout(LONG).replicasOn(0, 1, 2).open();
            map.put(1, 1);
            Replicas.awaitInSync(client, GROUP, 0, 1, 2);
            cluster.awaitMembers("node 0 leads", members -> Replicas.leader(members, GROUP) == 0);
            DurableNode leader = cluster.node(0).durable();
            Object groups = Wakeup.field(leader.getClass(), "groups").get(leader);
            RunningReplica replica = (RunningReplica) ((Map<?, ?>) Wakeup.field(Groups.class, "running").get(groups)).get(GROUP);
            RaftServer server = replica.division().getRaftServer();
            cluster.network().isolate(2, true);
            map.put(1, 2);

            RaftClientReply reply = server.transferLeadership(
                    new TransferLeadershipRequest(ClientId.randomId(), server.getId(), Names.group(GROUP), 1, null, LONG.toMillis()));

            assertThat(reply.getException()).isNull();
            assertThat(map.put(1, 3)).as("a write needs the vote and the log of the old leader").isEqualTo(2);
            // A replica that closes does wait for its senders.
            cluster.network().isolate(2, false);
        }
    }
}
