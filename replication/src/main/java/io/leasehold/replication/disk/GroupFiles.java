package io.leasehold.replication.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// Where the files of the groups lie, and what is done to them while Ratis does not have them open.
public final class GroupFiles {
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

    /// How many members a group has by its files; 0 if they do not say.
    public static int voters(Path root, int group) throws IOException {
        return MembersFile.read(of(root, group)).voters();
    }

    /// As [#voters] for files that a start has checked; 0 also if they cannot be read, which the group's own start reports.
    public static int votersIfReadable(Path root, int group) {
        try {
            return voters(root, group);
        } catch (IOException _) {
            return 0;
        }
    }

    /// The watermarks lie apart from the groups, so that an old copy of a group's whole directory is noticed too.
    static Path watermarks(Path root) {
        return root.resolve("watermarks");
    }

    static Path watermark(Path root, int group) {
        return watermarks(root).resolve(String.valueOf(group));
    }

    static Path current(Path group) {
        return group.resolve("current");
    }

    public static Path snapshots(Path group) {
        return group.resolve("sm");
    }

    /// Where Ratis gathers the pieces of a snapshot, in a directory for each attempt.
    static Path received(Path group) {
        return group.resolve("tmp");
    }

    /// Deletes a group that has stopped, and that the identity does not list. A crash must not leave half of it where Ratis would open it.
    public static void delete(Path root, int group) throws IOException {
        DataDirectory.delete(root.resolve(TRASH));
        Files.move(of(root, group), root.resolve(TRASH), StandardCopyOption.ATOMIC_MOVE);
        DataDirectory.sync(all(root));
        DataDirectory.sync(root);
        Files.deleteIfExists(watermark(root, group));
        DataDirectory.delete(root.resolve(TRASH));
    }

    /// Checks all groups, finishes what a crash has interrupted, and gives those of format 1 their watermarks. It changes nothing unless
    /// all pass.
    static void recover(Path root, DirectoryIdentity identity) throws IOException {
        Set<Integer> groups = groups(root, identity);
        List<GroupCheck.Repair> repairs = new ArrayList<>();
        for (int group : groups) {
            repairs.addAll(check(root, group, identity));
        }
        Files.createDirectories(all(root));
        Files.createDirectories(watermarks(root));
        DataDirectory.sync(root);
        carryOut(repairs);
        for (Path watermark : DataDirectory.list(watermarks(root))) {
            if (groups.stream().noneMatch(group -> watermark.equals(watermark(root, group)))) {
                Files.delete(watermark);
            }
        }
        DataDirectory.sync(all(root));
        DataDirectory.sync(watermarks(root));
        DataDirectory.delete(root.resolve(TRASH));
    }

    /// The groups that a directory has, or should have.
    public static Set<Integer> groups(Path root, DirectoryIdentity identity) throws IOException {
        Set<Integer> groups = new TreeSet<>(identity.groups());
        DataDirectory.list(all(root)).stream().map(path -> path.getFileName().toString())
                .filter(name -> name.matches("0{8}-0000-0001-0000-0000[0-7]\\p{XDigit}{7}"))
                .forEach(name -> groups.add((int) UUID.fromString(name).getLeastSignificantBits()));
        return groups;
    }

    /// As [#recover(Path, DirectoryIdentity)] for one group, which Ratis has closed while the node runs.
    public static void recover(Path root, int group, DirectoryIdentity identity) throws IOException {
        carryOut(check(root, group, identity));
    }

    private static List<GroupCheck.Repair> check(Path root, int group, DirectoryIdentity identity) throws IOException {
        Path directory = of(root, group);
        Path watermark = watermark(root, group);
        boolean isListed = identity.groups().contains(group);
        if (isListed && !Files.exists(current(directory))) {
            throw new Damage("the files of group " + group + " are missing from " + directory);
        }
        if (!isListed && !Files.exists(watermark) && LogFiles.list(directory).isEmpty()
                && StoredSnapshot.list(snapshots(directory)).isEmpty()) {
            // A crash has interrupted its creation.
            return List.of(() -> DataDirectory.delete(directory));
        }
        if (identity.format() == DirectoryIdentity.FORMAT_WITHOUT_WATERMARKS) {
            Mark inferred = GroupCheck.inferMark(directory);
            return Stream.concat(new GroupCheck(directory, inferred).atRest(false).stream(),
                    Stream.<GroupCheck.Repair>of(() -> DataDirectory.replace(watermark, inferred.encode()))).toList();
        }
        // The process may have been killed before it synced the watermark.
        return Stream.concat(new GroupCheck(directory, Mark.read(watermark)).atRest(true).stream(),
                Stream.<GroupCheck.Repair>of(() -> DataDirectory.sync(watermark))).toList();
    }

    private static void carryOut(Collection<GroupCheck.Repair> repairs) throws IOException {
        for (GroupCheck.Repair repair : repairs) {
            repair.carryOut();
        }
    }

    /// Checks the vote, the members and the log of a group that runs, and writes its watermark anew if that is damaged.
    ///
    /// @param snapshotIndex the log up to here is not needed
    /// @throws Damage also if Ratis changes the files at that moment
    public static void scrub(Path group, Watermark watermark, long snapshotIndex) throws IOException {
        watermark.mend();
        new GroupCheck(group, watermark.mark()).whileRunning(snapshotIndex);
    }

    /// What a group took of the node's memory when it last ran; 0 if that is unknown.
    public static long storedBytes(Path root, int group) {
        try {
            return Mark.read(watermark(root, group)).storedBytes;
        } catch (IOException _) {
            return 0;
        }
    }

    /// Forces the snapshot that a group has received to the disk, which Ratis does not before it deletes the log that it replaces.
    public static void syncReceived(Path group) throws IOException {
        try (Stream<Path> files = Files.walk(received(group))) {
            for (Path file : files.toList()) {
                DataDirectory.sync(file);
            }
        }
        DataDirectory.sync(group);
    }

    /// Deletes the pieces of snapshots that have not come whole.
    public static void discardReceived(Path group) throws IOException {
        DataDirectory.delete(received(group));
    }
}
