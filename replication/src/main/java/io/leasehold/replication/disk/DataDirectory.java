package io.leasehold.replication.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// A node's data directory, which it holds locked. Thread-safe.
///
/// ```
/// lock                          locked while a node runs
/// identity                      the format, the node and its cluster
/// groups/ID/current/            a group's term, vote, members and log, as Ratis keeps them
/// groups/ID/sm/snapshot.T_I     its state after entry I of term T
/// ```
public final class DataDirectory implements AutoCloseable {
    private static final String IDENTITY = "identity";
    /// What a directory may hold and still count as empty.
    private static final Set<String> HARMLESS = Set.of("lock", "lost+found", IDENTITY + ".new");
    /// Closing any channel of a file drops the process's lock on it, so a second node of this process must not even open that file.
    private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

    private final Path root;
    private final FileChannel lock;
    private volatile Identity identity;

    private DataDirectory(Path root, FileChannel lock, Identity identity) {
        this.root = root;
        this.lock = lock;
        this.identity = identity;
    }

    /// Locks and checks a directory, and creates it if it is missing or empty. It cuts a torn entry off the end of a log.
    ///
    /// @throws UncheckedIOException if the node cannot use it
    public static DataDirectory open(Path path, int node, RandomGenerator random) {
        try {
            Path root = Files.createDirectories(path).toRealPath();
            if (!Files.exists(root.resolve(IDENTITY))) {
                requireEmpty(root);
            }
            if (!HELD.add(root)) {
                throw new IOException("another node of this process is using it");
            }
            FileChannel lock = null;
            try {
                lock = FileChannel.open(root.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                if (lock.tryLock() == null) {
                    throw new IOException("another process is using it");
                }
                return new DataDirectory(root, lock, check(root, node, random));
            } catch (IOException | RuntimeException e) {
                if (lock != null) {
                    lock.close();
                }
                HELD.remove(root);
                throw e;
            }
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    /// The failure of a node that cannot use its directory.
    public static UncheckedIOException unusable(Path path, IOException cause) {
        // The message of a FileSystemException may be nothing but a path.
        String reason = cause instanceof FileSystemException ? cause.toString() : cause.getMessage();
        return new UncheckedIOException("cannot use the data directory " + path + ": " + reason, cause);
    }

    private static void requireEmpty(Path root) throws IOException {
        List<Path> others = list(root).stream().filter(file -> !HARMLESS.contains(file.getFileName().toString())).toList();
        if (!others.isEmpty()) {
            throw new IOException("it holds " + others.getFirst().getFileName() + " but no file `identity`; choose an empty directory");
        }
    }

    private static Identity check(Path root, int node, RandomGenerator random) throws IOException {
        if (!Files.exists(root.resolve(IDENTITY))) {
            Identity fresh = new Identity(node, random.nextLong(1, Long.MAX_VALUE), 0, -1, List.of(), List.of());
            write(root, fresh);
            sync(Objects.requireNonNullElse(root.getParent(), root));
            return fresh;
        }
        Identity identity = Identity.parse(new String(Files.readAllBytes(root.resolve(IDENTITY)), StandardCharsets.UTF_8));
        if (identity.node() != node) {
            throw new IOException("it belongs to node " + identity.node() + ", not to node " + node);
        }
        GroupFiles.recover(root, identity.groups());
        return identity;
    }

    private static void write(Path root, Identity identity) throws IOException {
        Path draft = Files.writeString(root.resolve(IDENTITY + ".new"), identity.text());
        sync(draft);
        Files.move(draft, root.resolve(IDENTITY), StandardCopyOption.ATOMIC_MOVE);
        sync(root);
    }

    /// Forces a file, or the names in a directory, to the disk.
    public static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(true);
        }
    }

    /// The entries of a directory by name; none if it is missing.
    static List<Path> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.sorted().toList();
        }
    }

    public Path root() {
        return root;
    }

    public Identity identity() {
        return identity;
    }

    /// Changes the identity on the disk.
    public synchronized void update(UnaryOperator<Identity> change) {
        Identity next = change.apply(identity);
        try {
            if (!next.equals(identity)) {
                write(root, next);
                identity = next;
            }
        } catch (IOException e) {
            throw unusable(root, e);
        }
    }

    @Override
    public void close() {
        try {
            lock.close();
        } catch (IOException e) {
            throw unusable(root, e);
        } finally {
            HELD.remove(root);
        }
    }
}
