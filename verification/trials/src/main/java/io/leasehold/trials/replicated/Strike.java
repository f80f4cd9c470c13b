package io.leasehold.trials.replicated;

import com.google.common.base.Ascii;
import com.google.common.base.Preconditions;
import io.leasehold.rig.disk.Disk;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// What is done to the cluster in one round, and then undone.
public enum Strike {
    LEADER_KILLED(Family.PROCESS, round -> ProcessFaults.kill(round, true)),
    FOLLOWER_KILLED(Family.PROCESS, round -> ProcessFaults.kill(round, false)),
    LEADER_PAUSED(Family.PROCESS, round -> ProcessFaults.pause(round, true)),
    FOLLOWER_PAUSED(Family.PROCESS, round -> ProcessFaults.pause(round, false)),
    /// A client that holds a lock is paused for longer than its term.
    HOLDER_PAUSED(Family.PROCESS, round -> HolderFaults.strike(round, false)),
    HOLDER_KILLED(Family.PROCESS, round -> HolderFaults.strike(round, true)),
    LEADER_ISOLATED(Family.PROCESS, round -> ProcessFaults.partition(round, true, false)),
    FOLLOWER_ISOLATED(Family.PROCESS, round -> ProcessFaults.partition(round, false, false)),
    /// The leader cannot call the others, but they can call it.
    LEADER_CUT_ONE_WAY(Family.PROCESS, round -> ProcessFaults.partition(round, true, true)),
    /// The others cannot call the follower, but it can ask them for votes.
    FOLLOWER_CUT_ONE_WAY(Family.PROCESS, round -> ProcessFaults.partition(round, false, true)),
    /// It is removed, alive or dead, and a node with an empty directory is added in its place.
    LEADER_REPLACED(Family.PROCESS, round -> ProcessFaults.replace(round, true)),
    FOLLOWER_REPLACED(Family.PROCESS, round -> ProcessFaults.replace(round, false)),
    ALL_KILLED(Family.PROCESS, ProcessFaults::killAll),
    /// The group moves to a further member and back, and each time a node is struck on the way.
    MOVE_PAUSED(Family.MOVE, MoveFault.PAUSE::strike),
    MOVE_ISOLATED(Family.MOVE, MoveFault.ISOLATION::strike),
    MOVE_KILLED(Family.MOVE, MoveFault.KILL::strike),
    MOVE_ALL_KILLED(Family.MOVE, MoveFault.KILL_OF_ALL::strike),
    SYNC_SLOW(Family.DISK, DiskFaults::slowDown),
    LEADER_SYNC_HUNG(Family.DISK, round -> DiskFaults.hang(round, true)),
    FOLLOWER_SYNC_HUNG(Family.DISK, round -> DiskFaults.hang(round, false)),
    SYNC_FAILED(Family.DISK, round -> DiskFaults.fail(round, Disk::failSyncs)),
    DISK_FULL(Family.DISK, round -> DiskFaults.fail(round, Disk::fill)),
    FILE_LOST(Family.DISK, Damage.LOST::strike),
    FILE_SHORTENED(Family.DISK, Damage.SHORTENED::strike),
    FILE_STALE(Family.DISK, Damage.STALE::strike),
    FILE_FLIPPED(Family.DISK, Damage.FLIPPED::strike),
    /// A bit flips in the snapshot of a running leader, just when a follower needs it.
    SNAPSHOT_FLIPPED(Family.DISK, DiskFaults::flipSnapshot),
    POWER_LOST(Family.POWER, PowerLosses::atOnce),
    POWER_LOST_IN_SYNC(Family.POWER, PowerLosses::inSync),
    /// A node has just renamed a segment or a snapshot.
    POWER_LOST_IN_RENAME(Family.POWER, PowerLosses::inRename),
    POWER_LOST_IN_CATCH_UP(Family.POWER, PowerLosses::inCatchUp),
    /// The leader has repeated appends whose sync hangs at the follower.
    POWER_LOST_AFTER_RESET(Family.POWER, PowerLosses::afterReset),
    /// The second loss comes while the nodes recover from the first.
    POWER_LOST_TWICE(Family.POWER, PowerLosses::twice);

    private enum Family { PROCESS, MOVE, DISK, POWER }

    private interface Action {
        void carryOut(Round round) throws IOException, InterruptedException;
    }

    private final Family family;
    @SuppressWarnings("ImmutableEnumChecker") // No action has any state.
    private final Action action;

    Strike(Family family, Action action) {
        this.family = family;
        this.action = action;
    }

    /// The strikes and the families of strikes with these names. Without names, it gives all that this system can carry out.
    ///
    /// @throws IllegalArgumentException if a name is unknown, or needs Linux
    public static Set<Strike> named(List<String> names) {
        boolean isLinux = "Linux".equals(System.getProperty("os.name"));
        Set<Strike> chosen = EnumSet.noneOf(Strike.class);
        for (String name : names.isEmpty() ? isLinux ? List.of("process", "move", "disk", "power") : List.of("process", "move")
                : names) {
            String constant = Ascii.toUpperCase(name.strip()).replace('-', '_');
            List<Strike> meant = Stream.of(values()).filter(one -> one.name().equals(constant) || one.family.name().equals(constant))
                    .toList();
            Preconditions.checkArgument(!meant.isEmpty(), "strikes has no `%s`; choose among process, move, disk, power and %s", name,
                    List.of(values()));
            Preconditions.checkArgument(isLinux || !meant.getFirst().needsDisks(), "strikes %s needs Linux", name);
            chosen.addAll(meant);
        }
        return chosen;
    }

    boolean needsDisks() {
        return family == Family.DISK || family == Family.POWER;
    }

    /// Whether it neither starts a JVM nor waits for a snapshot, which take most of a round.
    boolean isQuick() {
        return switch (this) {
            case LEADER_PAUSED, FOLLOWER_PAUSED, LEADER_ISOLATED, FOLLOWER_ISOLATED, LEADER_CUT_ONE_WAY, FOLLOWER_CUT_ONE_WAY, SYNC_SLOW,
                    LEADER_SYNC_HUNG, FOLLOWER_SYNC_HUNG -> true;
            default -> false;
        };
    }

    /// Strikes a whole cluster, and returns when the fault is over. The nodes may not have recovered by then.
    void carryOut(Round round) throws IOException, InterruptedException {
        action.carryOut(round);
    }

    @Override
    public String toString() {
        return Ascii.toLowerCase(name()).replace('_', '-');
    }
}
