package io.leasehold.replication.raft;

import java.io.IOException;
import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/// Lets a replica vote while it joins or leaves its group, by private members of Ratis.
///
/// Ratis closes such a replica at its election timeout, and after a start keeps it from voting until a leader calls. But a group that
/// loses its leader halfway through a change of members may need that vote to elect another, as a group of two always does.
final class DormantVoter {

    private DormantVoter() {
    }

    /// Makes the replica a follower if it waits for a leader's call. One that knows no members would refuse each candidate anyway.
    static void wake(RaftServer.Division division) throws IOException {
        if (!isDormant(division)) {
            return;
        }
        // An append ends that state under the same lock.
        synchronized (division) {
            try {
                if (isDormant(division)) {
                    // The timeout of a first election is so short that the replica would close between the pre-vote and the vote.
                    ((AtomicBoolean) Wakeup.field(division.getClass(), "firstElectionSinceStartup").get(division)).set(false);
                    Method start = division.getClass().getDeclaredMethod("startAsPeer", RaftPeerRole.class);
                    start.setAccessible(true);
                    start.invoke(division, RaftPeerRole.FOLLOWER);
                }
            } catch (ReflectiveOperationException e) {
                throw new IOException("Ratis does not let this replica vote before a leader has called", e);
            }
        }
    }

    private static boolean isDormant(RaftServer.Division division) {
        return division.getInfo().getLifeCycleState() == LifeCycle.State.STARTING && !division.getRaftConf().getAllPeers().isEmpty();
    }
}
