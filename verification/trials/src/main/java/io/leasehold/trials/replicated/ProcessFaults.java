package io.leasehold.trials.replicated;

import io.leasehold.testkit.Await;
import io.leasehold.trials.Child;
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

    static void kill(Round round, boolean hitsLeader) throws IOException, InterruptedException {
        int victim = round.victim(hitsLeader);
        round.nodes().child(victim).kill();
        // Half of the nodes return during the election.
        if (round.random().nextBoolean()) {
            round.awaitWrites();
        }
        round.nodes().start(victim);
    }

    static void pause(Round round, boolean hitsLeader) throws IOException {
        Child victim = round.nodes().child(round.victim(hitsLeader));
        victim.stop(Duration.ofMillis(round.random().nextInt(PAUSE_MILLIS_MIN, PAUSE_MILLIS_MAX)));
        Await.until(Nodes.HANG, "the pause is over", () -> !victim.isStopped());
    }

    /// Waits until the partition has had its effect, which shows that no route leads round it.
    static void partition(Round round, boolean hitsLeader, boolean isOneWay) {
        Nodes nodes = round.nodes();
        int victim = round.victim(hitsLeader);
        boolean isSilent = round.random().nextBoolean();
        if (isOneWay) {
            nodes.network().partition((from, to) -> victim == (hitsLeader ? from : to), isSilent);
        } else {
            nodes.network().isolate(victim, isSilent);
        }
        if (hitsLeader) {
            nodes.awaitDeposed(victim);
        } else {
            // The follower may have been handed the group just before the cut, and then nothing deposes it.
            nodes.awaitMembers("node " + victim + " has lost its leader",
                    list -> Nodes.leaderAt(list, victim).filter(leader -> leader < 0 || leader == victim).isPresent());
        }
        round.awaitWrites();
        nodes.network().heal();
    }

    static void replace(Round round, boolean hitsLeader) throws IOException, InterruptedException {
        int victim = round.victim(hitsLeader);
        if (round.random().nextBoolean()) {
            round.nodes().child(victim).kill();
        }
        round.nodes().replace(victim);
    }

    static void killAll(Round round) throws IOException, InterruptedException {
        List<Integer> all = round.nodesFrom(true);
        round.nodes().killAll();
        round.nodes().restart(all);
    }
}
