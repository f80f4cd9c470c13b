package io.leasehold.benchmarks.process;

import io.leasehold.rig.Child;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Where the processes of a run live: their files and processors.
///
/// @param directory for sockets and logs; removed at the end
/// @param processor the only one that the processes may use, or [#ANY]
public record Host(Path directory, int processor) implements AutoCloseable {
    static final int ANY = -1;
    /// Memory that has files, on Linux.
    private static final Path MEMORY = Path.of("/dev/shm");
    private static final String PREFIX = "leasehold-bench-";
    /// With the number of the process whose run it is of.
    private static final Pattern NAME = Pattern.compile(PREFIX + "(\\d{1,18})-.*");

    /// A directory of its own; those of runs that were killed are removed.
    public static Host create() throws IOException {
        Path own = Files.createTempDirectory(prefix());
        sweep(own.getParent(), Files.getOwner(own));
        if (Files.isWritable(MEMORY)) {
            sweep(MEMORY, Files.getOwner(own));
        }
        return new Host(own, ANY);
    }

    private static String prefix() {
        return PREFIX + ProcessHandle.current().pid() + "-";
    }

    /// Removes from `directory` what runs of `user` have left behind whose process is gone.
    public static void sweep(Path directory, UserPrincipal user) throws IOException {
        try (DirectoryStream<Path> left = Files.newDirectoryStream(directory, PREFIX + '*')) {
            for (Path path : left) {
                Matcher name = NAME.matcher(path.getFileName().toString());
                try {
                    if (name.matches() && ProcessHandle.of(Long.parseLong(name.group(1))).isEmpty()
                            && Files.getOwner(path, LinkOption.NOFOLLOW_LINKS).equals(user)) {
                        remove(path);
                    }
                } catch (IOException | UncheckedIOException e) {
                    // Another run is at it as well.
                }
            }
        }
    }

    private static void remove(Path root) throws IOException {
        try (Stream<Path> files = Files.walk(root)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }

    /// The same on one processor.
    public Host on(int number) {
        return new Host(directory, number);
    }

    /// Starts a program here, with its standard error in a log of this name.
    public Child start(String name, List<String> program) throws IOException {
        return new Child(new ProcessBuilder(placed(program)).redirectError(directory.resolve(name + ".log").toFile()));
    }

    /// A command line that runs `program` in its place.
    List<String> placed(List<String> program) {
        List<String> command = new ArrayList<>();
        if (processor != ANY) {
            command.addAll(List.of("taskset", "-c", Integer.toString(processor)));
        }
        command.addAll(program);
        return command;
    }

    /// A file in memory, if the host has such, that goes at the end.
    public Path sharedFile(String name) throws IOException {
        Path file = Files.createTempFile(Files.isWritable(MEMORY) ? MEMORY : directory, prefix() + name, "");
        file.toFile().deleteOnExit();
        return file;
    }

    @Override
    public void close() {
        try {
            remove(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
