package io.leasehold.trials.replicated;

import com.google.common.primitives.Ints;
import io.leasehold.rig.TestCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// The strikes at processes and at the network.
final class ProcessFaults {
    /// Some pauses end before an election or an authority does, and others after both.
    private static final int PAUSE_MILLIS_MIN = 200;
    private static final int PAUSE_MILLIS_MAX = 2_500;

    private ProcessFaults() {
    }

    static void kill(Round round, boolean hitsLeader) {
        int victim = round.victim(hitsLeader);
        round.nodes().kill(victim);
        // Half of the nodes return during the election.
        if (round.random().nextBoolean()) {
            round.awaitWrites();
        }
        round.nodes().node(victim).launch();
    }

    static void pause(Round round, boolean hitsLeader) {
        round.pause(round.victim(hitsLeader), Duration.ofMillis(round.random().nextInt(PAUSE_MILLIS_MIN, PAUSE_MILLIS_MAX)));
    }

    /// Waits until the partition has had its effect, which shows that no route leads round it.
    static void partition(Round round, boolean hitsLeader, boolean isOneWay) {
        TestCluster nodes = round.nodes();
        int victim = round.victim(hitsLeader);
        boolean isSilent = round.random().nextBoolean();
        if (isOneWay) {
            nodes.network().partition((from, to) -> victim == (hitsLeader ? from : to), isSilent);
        } else {
            nodes.network().isolate(victim, isSilent);
        }
        if (hitsLeader) {
            Group.awaitDeposed(nodes, victim);
        } else {
            // The follower may have been handed the group just before the cut, and then nothing deposes it.
            nodes.awaitMembers("node " + victim + " has lost its leader",
                    list -> Group.leaderAt(list, victim).filter(leader -> leader < 0 || leader == victim).isPresent());
        }
        round.awaitWrites();
        nodes.network().heal();
    }

    static void replace(Round round, boolean hitsLeader) throws IOException {
        int victim = round.victim(hitsLeader);
        if (round.random().nextBoolean()) {
            round.nodes().kill(victim);
        }
        round.replace(victim);
    }

    static void killAll(Round round) {
        List<Integer> all = round.nodesFrom(true);
        round.nodes().killAll();
        round.nodes().start(Ints.toArray(all));
    }
}
