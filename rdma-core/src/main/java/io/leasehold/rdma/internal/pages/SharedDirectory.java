package io.leasehold.rdma.internal.pages;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The directory in which the processes of a host find each other. When a user logs out, systemd removes that user's directories from
/// `/dev/shm`, so this class remembers how to make it again. Thread-safe.
public final class SharedDirectory {
    private static final System.Logger LOG = System.getLogger(SharedDirectory.class.getName());
    private static final int ROOT_USER = 0;

    /// The directory and its ancestors, the outermost first.
    private final List<Level> levels;

    private record Level(Path path, int user, int group, int mode) {
        static Level of(Path path) throws IOException {
            Map<String, Object> found = Files.readAttributes(path, "unix:uid,gid,mode", LinkOption.NOFOLLOW_LINKS);
            return new Level(path, number(found, "uid"), number(found, "gid"), number(found, "mode"));
        }

        private static int number(Map<String, Object> attributes, String name) {
            return (Integer) Objects.requireNonNull(attributes.get(name));
        }
    }

    private SharedDirectory(List<Level> levels) {
        this.levels = levels;
    }

    /// Notes the owners and permissions that the directory has now. If there is none, it will never be made.
    public static SharedDirectory remember(Path directory) {
        List<Level> levels = new ArrayList<>();
        try {
            for (Path path = directory.toRealPath(); path != null; path = path.getParent()) {
                levels.addFirst(Level.of(path));
            }
        } catch (IOException | UnsupportedOperationException _) {
            levels.clear();
        }
        return new SharedDirectory(levels);
    }

    /// Makes the directory again if it is missing.
    ///
    /// @throws IOException also if another user has made it, who could replace what is in it
    public void restore() throws IOException {
        for (Level level : levels) {
            if (Files.notExists(level.path, LinkOption.NOFOLLOW_LINKS)) {
                make(level);
            }
            int user = Level.of(level.path).user;
            if (user != level.user && user != ROOT_USER) {
                throw new IOException(level.path + " now belongs to another user");
            }
        }
    }

    private static void make(Level level) throws IOException {
        try {
            Files.createDirectory(level.path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } catch (FileAlreadyExistsException _) {
            // Another node or thread has been quicker.
            return;
        }
        try {
            Files.setAttribute(level.path, "unix:gid", level.group);
            Files.setAttribute(level.path, "unix:mode", level.mode);
            Files.setAttribute(level.path, "unix:uid", level.user);
        } catch (IOException e) {
            Files.deleteIfExists(level.path);
            throw e;
        }
        LOG.log(System.Logger.Level.INFO, "the directory {0} was removed, and has been made again", level.path);
    }
}
