package io.leasehold.replication.raft;

import io.leasehold.replication.disk.Damage;
import io.leasehold.replication.disk.GroupFiles;
import io.leasehold.replication.disk.Watermark;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;

/// Checks the files of a replica that runs. The node's memory has all that they hold, so a new snapshot mends a damaged snapshot or log.
/// Ratis writes the vote and the members anew at the next election. Thread-safe.
final class Scrubber {
    private static final System.Logger LOG = System.getLogger(Scrubber.class.getName());
    /// Ratis may rename or delete a file under a check.
    private static final int ATTEMPTS = 3;

    private final Path directory;
    private final Watermark watermark;
    private final Snapshots snapshots;
    private volatile @Nullable String snapshotDamage;
    private volatile @Nullable String logDamage;

    Scrubber(Path directory, Watermark watermark, Snapshots snapshots) {
        this.directory = directory;
        this.watermark = watermark;
        this.snapshots = snapshots;
    }

    /// Checks all files.
    void scrub() {
        try {
            checkSnapshot();
        } catch (IOException _) {
            // It is noted.
        }
        long snapshotIndex = snapshotIndex();
        IOException found = checkLog();
        for (int attempt = 1; found != null && attempt < ATTEMPTS; attempt++) {
            found = checkLog();
        }
        if (found instanceof NoSuchFileException && snapshotIndex != snapshotIndex()) {
            // Ratis has deleted a segment that a newer snapshot replaces. The next scrub checks that one.
            return;
        }
        boolean isInLog = found instanceof Damage damage && damage.isInLog();
        if (isInLog) {
            snapshots.want();
        }
        String said = found == null ? null : String.valueOf(found.getMessage());
        if (said != null && !said.equals(logDamage)) {
            LOG.log(Level.WARNING, "{0}; {1}", said,
                    isInLog ? "writing a snapshot from memory" : "do not restart this node before the next election of that group");
        }
        logDamage = said;
    }

    private long snapshotIndex() {
        SnapshotInfo snapshot = snapshots.getLatestSnapshot();
        return snapshot == null ? -1 : snapshot.getIndex();
    }

    /// Checks the snapshot, and has it written anew if it is damaged.
    void checkSnapshot() throws IOException {
        boolean isKnown = snapshots.isDamaged();
        try {
            snapshots.verify();
        } catch (IOException e) {
            snapshotDamage = String.valueOf(e.getMessage());
            if (!isKnown) {
                LOG.log(Level.WARNING, "{0}; rewriting it from memory", snapshotDamage);
            }
            throw e;
        }
    }

    private @Nullable IOException checkLog() {
        try {
            GroupFiles.scrub(directory, watermark, snapshotIndex());
            return null;
        } catch (IOException e) {
            return snapshots.isInstalling() ? null : e;
        }
    }

    /// What is wrong and not yet mended, a sentence for each file.
    List<String> damage() {
        return Stream.of(snapshots.isDamaged() ? snapshotDamage : null, logDamage).filter(Objects::nonNull).toList();
    }
}
