package io.leasehold.replication.disk;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/// Checks the files of the groups before Ratis opens them, and finishes what a crash has interrupted.
public final class GroupFiles {
    private static final System.Logger LOG = System.getLogger(GroupFiles.class.getName());
    private static final String TRASH = "trash";

    private GroupFiles() {
    }

    /// The directory that holds all groups.
    public static Path all(Path root) {
        return root.resolve("groups");
    }

    /// The name by which Ratis knows a group. It reserves the id 0.
    public static UUID idOf(int group) {
        return new UUID(1, group);
    }

    /// The directory of one group.
    public static Path of(Path root, int group) {
        return all(root).resolve(idOf(group).toString());
    }

    /// Deletes a group that has stopped. A crash must not leave half of it where Ratis would open it.
    public static void delete(Path root, int group) throws IOException {
        emptyTrash(root);
        Files.move(of(root, group), root.resolve(TRASH), StandardCopyOption.ATOMIC_MOVE);
        emptyTrash(root);
    }

    private static void emptyTrash(Path root) throws IOException {
        if (Files.exists(root.resolve(TRASH))) {
            MoreFiles.deleteRecursively(root.resolve(TRASH), RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    /// Changes nothing unless all groups pass.
    static void recover(Path root, List<Integer> expected) throws IOException {
        for (int group : expected) {
            if (!Files.exists(of(root, group).resolve("current/raft-meta"))) {
                throw new IOException("the files of group " + group + " are missing from " + of(root, group));
            }
        }
        Map<Path, Integer> torn = new TreeMap<>();
        for (Path group : DataDirectory.list(all(root))) {
            for (Path file : DataDirectory.list(group.resolve("current"))) {
                if (file.getFileName().toString().startsWith("log_")) {
                    LogSegment.findTornTail(file).ifPresent(position -> torn.put(file, position));
                }
            }
        }
        for (Map.Entry<Path, Integer> tail : torn.entrySet()) {
            LOG.log(Level.WARNING, "cutting an entry that was not completely written off the end of {0}", tail.getKey());
            try (FileChannel channel = FileChannel.open(tail.getKey(), StandardOpenOption.WRITE)) {
                channel.truncate(tail.getValue()).force(true);
            }
        }
        for (Path group : DataDirectory.list(all(root))) {
            tidy(group);
        }
        emptyTrash(root);
    }

    /// Ratis installs a snapshot by moving the old directory aside and the new one in its place.
    private static void tidy(Path group) throws IOException {
        Path snapshots = group.resolve("sm");
        for (Path file : DataDirectory.list(group)) {
            String name = file.getFileName().toString();
            if (name.startsWith("sm.") && !Files.exists(snapshots)) {
                Files.move(file, snapshots);
            } else if (name.startsWith("sm.") || name.equals("tmp") || name.equals(SnapshotFile.DRAFT)) {
                MoreFiles.deleteRecursively(file, RecursiveDeleteOption.ALLOW_INSECURE);
            }
        }
    }

    /// Forces the snapshots that a group has received to the disk, which Ratis does not before it deletes the log that they replace.
    public static void syncReceived(Path group) throws IOException {
        try (Stream<Path> files = Files.walk(group.resolve("tmp"))) {
            for (Path file : files.toList()) {
                DataDirectory.sync(file);
            }
        }
    }
}
