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
    LEADER_KILLED(Family.PROCESS),
    FOLLOWER_KILLED(Family.PROCESS),
    LEADER_PAUSED(Family.PROCESS),
    FOLLOWER_PAUSED(Family.PROCESS),
    /// A client that holds a lock is paused for longer than its term.
    HOLDER_PAUSED(Family.PROCESS),
    HOLDER_KILLED(Family.PROCESS),
    LEADER_ISOLATED(Family.PROCESS),
    FOLLOWER_ISOLATED(Family.PROCESS),
    /// The leader cannot call the others, but they can call it.
    LEADER_CUT_ONE_WAY(Family.PROCESS),
    /// The others cannot call the follower, but it can ask them for votes.
    FOLLOWER_CUT_ONE_WAY(Family.PROCESS),
    /// It is removed, alive or dead, and a node with an empty directory is added in its place.
    LEADER_REPLACED(Family.PROCESS),
    FOLLOWER_REPLACED(Family.PROCESS),
    ALL_KILLED(Family.PROCESS),
    /// The group moves to a further member and back, and each time a node is struck on the way.
    MOVE_PAUSED(Family.MOVE),
    MOVE_ISOLATED(Family.MOVE),
    MOVE_KILLED(Family.MOVE),
    MOVE_ALL_KILLED(Family.MOVE),
    SYNC_SLOW(Family.DISK),
    LEADER_SYNC_HUNG(Family.DISK),
    FOLLOWER_SYNC_HUNG(Family.DISK),
    SYNC_FAILED(Family.DISK),
    DISK_FULL(Family.DISK),
    FILE_LOST(Family.DISK),
    FILE_SHORTENED(Family.DISK),
    FILE_STALE(Family.DISK),
    FILE_FLIPPED(Family.DISK),
    /// A bit flips in the snapshot of a running leader, just when a follower needs it.
    SNAPSHOT_FLIPPED(Family.DISK),
    POWER_LOST(Family.POWER),
    POWER_LOST_IN_SYNC(Family.POWER),
    /// A node has just renamed a segment or a snapshot.
    POWER_LOST_IN_RENAME(Family.POWER),
    POWER_LOST_IN_CATCH_UP(Family.POWER),
    /// The leader has repeated appends whose sync hangs at the follower.
    POWER_LOST_AFTER_RESET(Family.POWER),
    /// The second loss comes while the nodes recover from the first.
    POWER_LOST_TWICE(Family.POWER);

    private enum Family { PROCESS, MOVE, DISK, POWER }

    private final Family family;

    Strike(Family family) {
        this.family = family;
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
        switch (this) {
            case LEADER_KILLED, FOLLOWER_KILLED -> ProcessFaults.kill(round, this == LEADER_KILLED);
            case LEADER_PAUSED, FOLLOWER_PAUSED -> ProcessFaults.pause(round, this == LEADER_PAUSED);
            case HOLDER_PAUSED, HOLDER_KILLED -> HolderFaults.strike(round, this == HOLDER_KILLED);
            case LEADER_ISOLATED, FOLLOWER_ISOLATED -> ProcessFaults.partition(round, this == LEADER_ISOLATED, false);
            case LEADER_CUT_ONE_WAY, FOLLOWER_CUT_ONE_WAY -> ProcessFaults.partition(round, this == LEADER_CUT_ONE_WAY, true);
            case LEADER_REPLACED, FOLLOWER_REPLACED -> ProcessFaults.replace(round, this == LEADER_REPLACED);
            case ALL_KILLED -> ProcessFaults.killAll(round);
            case MOVE_PAUSED -> MoveFault.PAUSE.strike(round);
            case MOVE_ISOLATED -> MoveFault.ISOLATION.strike(round);
            case MOVE_KILLED -> MoveFault.KILL.strike(round);
            case MOVE_ALL_KILLED -> MoveFault.KILL_OF_ALL.strike(round);
            case SYNC_SLOW -> DiskFaults.slowDown(round);
            case LEADER_SYNC_HUNG, FOLLOWER_SYNC_HUNG -> DiskFaults.hang(round, this == LEADER_SYNC_HUNG);
            case SYNC_FAILED -> DiskFaults.fail(round, Disk::failSyncs);
            case DISK_FULL -> DiskFaults.fail(round, Disk::fill);
            case FILE_LOST -> Damage.LOST.strike(round);
            case FILE_SHORTENED -> Damage.SHORTENED.strike(round);
            case FILE_STALE -> Damage.STALE.strike(round);
            case FILE_FLIPPED -> Damage.FLIPPED.strike(round);
            case SNAPSHOT_FLIPPED -> DiskFaults.flipSnapshot(round);
            case POWER_LOST -> PowerLosses.atOnce(round);
            case POWER_LOST_IN_SYNC -> PowerLosses.inSync(round);
            case POWER_LOST_IN_RENAME -> PowerLosses.inRename(round);
            case POWER_LOST_IN_CATCH_UP -> PowerLosses.inCatchUp(round);
            case POWER_LOST_AFTER_RESET -> PowerLosses.afterReset(round);
            case POWER_LOST_TWICE -> PowerLosses.twice(round);
        }
    }

    @Override
    public String toString() {
        return Ascii.toLowerCase(name()).replace('_', '-');
    }
}
