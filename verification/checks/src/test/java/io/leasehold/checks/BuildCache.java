package io.leasehold.checks;

import static com.google.common.io.RecursiveDeleteOption.ALLOW_INSECURE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.hash.Hashing;
import com.google.common.io.MoreFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Keeps built files beyond `mvn clean`, each under a digest of its inputs. Threads and processes may share the directory.
record BuildCache(Path directory, InstantSource clock) {
    static final Duration UNUSED_MAX = Duration.ofDays(14);

    interface Maker {
        /// May leave further files beside `file`, which are deleted.
        void make(Path file) throws IOException;
    }

    /// Returns the user's cache, or one under `target` if that cannot be written.
    static BuildCache ofUser() {
        Path shared = Optional.ofNullable(System.getenv("XDG_CACHE_HOME")).map(Path::of).filter(Path::isAbsolute)
                .orElseGet(() -> Path.of(System.getProperty("user.home"), ".cache")).resolve("leasehold-tests/releases");
        boolean isUsable = shared.isAbsolute() && (shared.toFile().mkdirs() || Files.isWritable(shared));
        return new BuildCache(isUsable ? shared : Project.MODULE.resolve("target/releases"), InstantSource.system());
    }

    /// Returns the file, which it makes unless an earlier call with the same name and inputs has.
    Path get(String name, List<String> inputs, Maker maker) throws IOException {
        Path entry = directory.resolve(Hashing.sha256().hashString(name + inputs, UTF_8).toString());
        Path file = entry.resolve(name);
        // A file lock excludes only other processes.
        synchronized (BuildCache.class) {
            noteUse(entry);
            try (FileChannel turn = FileChannel.open(entry.resolve("lock"), CREATE, WRITE); FileLock _ = turn.lock()) {
                if (!Files.exists(file)) {
                    make(file, maker);
                }
            }
        }
        return file;
    }

    /// A build that is killed leaves only its scratch directory, which the next one empties.
    private static void make(Path file, Maker maker) throws IOException {
        Path scratch = Files.createDirectories(file.resolveSibling("scratch"));
        MoreFiles.deleteDirectoryContents(scratch, ALLOW_INSECURE);
        Path partial = scratch.resolve(file.getFileName());
        maker.make(partial);
        try (FileChannel written = FileChannel.open(partial, WRITE)) {
            written.force(true);
        }
        Files.move(partial, file, ATOMIC_MOVE);
        MoreFiles.deleteRecursively(scratch, ALLOW_INSECURE);
    }

    /// Deletes the entries that nobody uses, under the same lock, so that none goes just as another process takes it.
    private void noteUse(Path used) throws IOException {
        Instant oldest = clock.instant().minus(UNUSED_MAX);
        try (FileChannel turn = FileChannel.open(Files.createDirectories(directory).resolve("lock"), CREATE, WRITE);
                FileLock _ = turn.lock()) {
            Files.setLastModifiedTime(Files.createDirectories(used), FileTime.from(clock.instant()));
            for (Path entry : MoreFiles.listFiles(directory)) {
                if (Files.isDirectory(entry) && Files.getLastModifiedTime(entry).toInstant().isBefore(oldest)) {
                    MoreFiles.deleteRecursively(entry, ALLOW_INSECURE);
                }
            }
        }
    }
}
