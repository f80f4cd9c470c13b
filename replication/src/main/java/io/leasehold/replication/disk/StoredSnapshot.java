package io.leasehold.replication.disk;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.MD5FileUtil;

/// A [SnapshotFile] under the name that Ratis gives it, `snapshot.TERM_INDEX`. Its MD5 digest lies beside it, in the form of `md5sum`.
public record StoredSnapshot(Path file, TermIndex position) {
    private static final Pattern FORM = Pattern.compile("snapshot\\.(\\d{1,18})_(\\d{1,18})");
    static final Comparator<StoredSnapshot> NEWEST_FIRST = Comparator.comparingLong(snapshot -> -snapshot.position.getIndex());

    /// The snapshot of a position in a group's directory, which need not exist.
    public static StoredSnapshot of(Path group, TermIndex position) {
        return new StoredSnapshot(GroupFiles.snapshots(group).resolve("snapshot." + position.getTerm() + "_" + position.getIndex()),
                position);
    }

    /// The snapshots in a directory, the newest first.
    public static List<StoredSnapshot> list(Path directory) throws IOException {
        return DataDirectory.list(directory).stream().flatMap(file -> {
            Matcher name = FORM.matcher(file.getFileName().toString());
            return name.matches() ? Stream.of(new StoredSnapshot(file,
                    TermIndex.valueOf(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))))) : Stream.empty();
        }).sorted(NEWEST_FIRST).toList();
    }

    Path digestFile() {
        return MD5FileUtil.getDigestFileForFile(file.toFile()).toPath();
    }

    /// The digest that lies beside it.
    public MD5Hash storedDigest() throws IOException {
        MD5Hash stored;
        try {
            stored = MD5FileUtil.readStoredMd5ForFile(file.toFile());
        } catch (IOException _) {
            throw badDigest("damaged");
        }
        if (stored == null) {
            throw badDigest("missing");
        }
        return stored;
    }

    /// Reads the whole file, and returns its outline.
    ///
    /// @throws Damage if its digest is not the stored one
    public SnapshotOutline verify() throws IOException {
        if (!file.toFile().exists()) {
            throw new Damage("the snapshot " + file + " is missing");
        }
        SnapshotOutline outline = SnapshotOutline.of(file);
        Damage damage;
        try {
            if (outline.digest().equals(storedDigest())) {
                return outline;
            }
            damage = new Damage("the snapshot " + file + " is stale, or its digest " + digestFile() + " is damaged");
        } catch (Damage e) {
            damage = e;
        }
        SnapshotFile.check(file);
        throw damage;
    }

    private Damage badDigest(String state) {
        return new Damage("the digest " + digestFile() + " is " + state + " (`md5sum -b` of the snapshot rewrites it)");
    }

    /// Makes `source`, which is synced, this snapshot.
    public void take(Path source, MD5Hash digest) throws IOException {
        DataDirectory.replace(digestFile(), (digest + " *" + file.getFileName() + "\n").getBytes(StandardCharsets.UTF_8));
        DataDirectory.rename(source, file);
    }

    /// Deletes all else in its directory.
    public void deleteOthers() throws IOException {
        for (Path other : DataDirectory.list(DataDirectory.parentOf(file))) {
            if (!other.equals(file) && !other.equals(digestFile())) {
                DataDirectory.delete(other);
            }
        }
    }
}
