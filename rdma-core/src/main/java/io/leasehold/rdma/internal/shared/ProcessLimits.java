package io.leasehold.rdma.internal.shared;

import io.leasehold.rdma.internal.NicClock;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/// The descriptors, threads and locked memory that Linux allows a process. Other systems count as unlimited. Thread-safe.
public final class ProcessLimits {
    public static final ProcessLimits OWN = new ProcessLimits(Path.of("/"), NicClock::nanos);

    /// Counting takes longer the more there are, so a count serves for a while if it is far from the limit.
    private static final long FRESH_NANOS = 1_000_000_000;
    private static final long FAR = 1024;
    private static final long PER_QUESTION = 4;
    private static final long CAP_IPC_LOCK = 1 << 14;

    private final Path root;
    private final LongSupplier clock;
    private final Recent descriptors = new Recent(this::countDescriptors);
    private final Recent threads = new Recent(this::countThreads);

    /// A limit, and how much of it is left.
    public record Room(long limit, long spare) {
        static final Room UNLIMITED = new Room(Integer.MAX_VALUE, Integer.MAX_VALUE);
    }

    private interface Counter {
        Room count() throws IOException;
    }

    private final class Recent {
        private final Counter counter;
        private Room last = new Room(0, 0);
        private long countedNanos;

        Recent(Counter counter) {
            this.counter = counter;
        }

        synchronized Room get() {
            if (last.spare < FAR || clock.getAsLong() - countedNanos > FRESH_NANOS) {
                countedNanos = clock.getAsLong();
                try {
                    last = counter.count();
                } catch (NoSuchFileException | AccessDeniedException | NumberFormatException _) {
                    last = Room.UNLIMITED;
                } catch (IOException | DirectoryIteratorException _) {
                    // Reading takes a descriptor too.
                    last = new Room(last.limit, 0);
                }
                return last;
            }
            last = new Room(last.limit, last.spare - PER_QUESTION);
            return last;
        }
    }

    /// @param root holds `proc` and `sys`
    public ProcessLimits(Path root, LongSupplier clock) {
        this.root = root;
        this.clock = clock;
    }

    /// For one who is about to make a connection.
    public Room descriptors() {
        return descriptors.get();
    }

    /// For one who is about to make a connection. It does not see the threads of the user's other processes.
    public Room threads() {
        return threads.get();
    }

    /// The limit on locked memory, or [Long#MAX_VALUE] if none applies or it is unknown.
    public long lockableBytes() {
        try {
            long limit = field("limits", "Max locked memory");
            return limit == Integer.MAX_VALUE || mayLockAnything() ? Long.MAX_VALUE : limit;
        } catch (IOException | NumberFormatException _) {
            return Long.MAX_VALUE;
        }
    }

    /// What the registrations of the process count against that limit; 0 if it is unknown.
    public long pinnedBytes() {
        try {
            long kibibytes = field("status", "VmPin:");
            return kibibytes == Integer.MAX_VALUE ? 0 : kibibytes << 10;
        } catch (IOException | NumberFormatException _) {
            return 0;
        }
    }

    /// The capability counts only in the initial user namespace, which maps all users.
    private boolean mayLockAnything() throws IOException {
        String label = "CapEff:";
        return read(root.resolve("proc/self/status")).lines().filter(line -> line.startsWith(label))
                .anyMatch(line -> (Long.parseUnsignedLong(line.substring(label.length()).strip(), 16) & CAP_IPC_LOCK) != 0)
                && read(root.resolve("proc/self/uid_map")).strip().matches("0\\s+0\\s+4294967295");
    }

    private Room countDescriptors() throws IOException {
        long limit = field("limits", "Max open files");
        try (DirectoryStream<Path> open = Files.newDirectoryStream(root.resolve("proc/self/fd"))) {
            long spare = limit;
            for (Path _ : open) {
                spare--;
            }
            return new Room(limit, spare);
        }
    }

    private Room countThreads() throws IOException {
        long limit = field("limits", "Max processes");
        Room least = new Room(limit, limit - field("status", "Threads:"));
        for (Path group : controlGroups()) {
            if (Files.exists(group.resolve("pids.max"))) {
                long tasksMax = number(read(group.resolve("pids.max")));
                long spare = tasksMax - number(read(group.resolve("pids.current")));
                least = spare < least.spare ? new Room(tasksMax, spare) : least;
            }
        }
        return least;
    }

    /// Where systemd's `TasksMax` or a container's limit would stand, in either version of control groups.
    private List<Path> controlGroups() throws IOException {
        List<Path> groups = new ArrayList<>();
        for (String line : read(root.resolve("proc/self/cgroup")).lines().toList()) {
            String[] fields = line.split(":", 3);
            if (fields.length == 3 && (fields[1].isEmpty() || fields[1].equals("pids"))) {
                Path mount = root.resolve("sys/fs/cgroup").resolve(fields[1]);
                groups.add(mount);
                groups.add(Path.of(mount + fields[2]));
            }
        }
        return groups;
    }

    private long field(String file, String label) throws IOException {
        return read(root.resolve("proc/self").resolve(file)).lines().filter(line -> line.startsWith(label))
                .mapToLong(line -> number(line.substring(label.length()))).findFirst().orElse(Integer.MAX_VALUE);
    }

    private static long number(String text) {
        String word = text.strip().split("\\s", 2)[0];
        return word.equals("unlimited") || word.equals("max") ? Integer.MAX_VALUE : Long.parseLong(word);
    }

    /// Unlike a channel, a stream survives an interrupt.
    private static String read(Path file) throws IOException {
        if (!Files.isReadable(file)) {
            throw new NoSuchFileException(file.toString());
        }
        try (InputStream in = new FileInputStream(file.toFile())) {
            return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }
}
