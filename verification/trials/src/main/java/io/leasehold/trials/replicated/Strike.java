package io.leasehold.trials.replicated;

import io.leasehold.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.Locale;
import java.util.random.RandomGenerator;

/// What is done to the cluster in one round, and then undone.
enum Strike {
    LEADER_KILLED(true),
    FOLLOWER_KILLED(false),
    LEADER_PAUSED(true),
    FOLLOWER_PAUSED(false),
    LEADER_ISOLATED(true),
    FOLLOWER_ISOLATED(false),
    /// The leader cannot call the others, but they can call it.
    LEADER_CUT_ONE_WAY(true),
    /// The others cannot call the follower, but it can ask them for votes.
    FOLLOWER_CUT_ONE_WAY(false),
    /// It is removed, alive or dead, and a node with an empty directory is added in its place.
    LEADER_REPLACED(true),
    FOLLOWER_REPLACED(false),
    ALL_KILLED(true);

    /// Some pauses end before an election or an authority does, and others after both.
    private static final int PAUSE_MILLIS_MIN = 200;
    private static final int PAUSE_MILLIS_MAX = 2_500;

    private final boolean hitsLeader;

    Strike(boolean hitsLeader) {
        this.hitsLeader = hitsLeader;
    }

    /// Whether it starts no JVM, which takes most of a round.
    boolean isQuick() {
        return switch (this) {
            case LEADER_KILLED, FOLLOWER_KILLED, LEADER_REPLACED, FOLLOWER_REPLACED, ALL_KILLED -> false;
            default -> true;
        };
    }

    /// Strikes a whole cluster, and returns when the fault is over. The nodes may not have recovered by then.
    ///
    /// @param awaitWrites returns when further writes have been acknowledged, as they must be while a majority works
    void carryOut(Nodes nodes, RandomGenerator random, Runnable awaitWrites) throws IOException, InterruptedException {
        int count = nodes.all().length;
        int victim = (nodes.awaitWhole() + (hitsLeader ? 0 : random.nextInt(1, count))) % count;
        switch (this) {
            case LEADER_KILLED, FOLLOWER_KILLED -> {
                nodes.child(victim).kill();
                // Half of the nodes return during the election.
                if (random.nextBoolean()) {
                    awaitWrites.run();
                }
                nodes.start(victim);
            }
            case LEADER_PAUSED, FOLLOWER_PAUSED -> {
                nodes.child(victim).stop(Duration.ofMillis(random.nextInt(PAUSE_MILLIS_MIN, PAUSE_MILLIS_MAX)));
                Await.until(Nodes.HANG, "the pause is over", () -> !nodes.child(victim).isStopped());
            }
            case LEADER_ISOLATED, FOLLOWER_ISOLATED, LEADER_CUT_ONE_WAY, FOLLOWER_CUT_ONE_WAY -> {
                partition(nodes, victim, random.nextBoolean());
                awaitWrites.run();
                nodes.network().heal();
            }
            case LEADER_REPLACED, FOLLOWER_REPLACED -> replace(nodes, victim, random.nextBoolean());
            case ALL_KILLED -> killAll(nodes);
        }
    }

    /// Returns when the partition has had its effect, which shows that no route leads round it.
    private void partition(Nodes nodes, int victim, boolean isSilent) {
        switch (this) {
            case LEADER_CUT_ONE_WAY -> nodes.network().partition((from, _) -> from == victim, isSilent);
            case FOLLOWER_CUT_ONE_WAY -> nodes.network().partition((_, to) -> to == victim, isSilent);
            default -> nodes.network().isolate(victim, isSilent);
        }
        if (hitsLeader) {
            nodes.awaitMembers("node " + victim + " is deposed", list -> Nodes.leader(list) >= 0 && Nodes.leader(list) != victim);
        } else {
            // The follower may have been handed the group just before the cut, and then nothing deposes it.
            nodes.awaitMembers("node " + victim + " has lost its leader",
                    list -> Nodes.leaderAt(list, victim).filter(leader -> leader < 0 || leader == victim).isPresent());
        }
    }

    private static void replace(Nodes nodes, int victim, boolean isDead) throws IOException, InterruptedException {
        if (isDead) {
            nodes.child(victim).kill();
        }
        nodes.members().remove(victim);
        nodes.awaitMembers("node " + victim + " has left and stopped",
                list -> list.stream().noneMatch(member -> member.node() == victim) && !nodes.child(victim).isAlive());
        nodes.erase(victim);
        nodes.start(victim);
        nodes.members().add(victim, nodes.network().membersOf(victim).get(victim));
    }

    private static void killAll(Nodes nodes) throws IOException, InterruptedException {
        // All get the signal before any is waited for, so that no majority outlives the first.
        for (int node : nodes.all()) {
            nodes.child(node).handle().destroyForcibly();
        }
        for (int node : nodes.all()) {
            nodes.child(node).kill();
            nodes.start(node);
        }
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
