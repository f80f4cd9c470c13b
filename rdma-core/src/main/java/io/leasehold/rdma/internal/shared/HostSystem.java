package io.leasehold.rdma.internal.shared;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// What Windows does differently from Linux and macOS.
public final class HostSystem {
    private static final boolean IS_WINDOWS = System.getProperty("os.name").startsWith("Windows");

    private HostSystem() {
    }

    /// There Java cannot force a directory, no rename replaces an open file, and there is no SIGHUP.
    public static boolean isWindows() {
        return IS_WINDOWS;
    }

    /// Forces a file, or the names in a directory, to the disk. On Windows it leaves the names to the file system.
    ///
    /// The system decides that, and never a failure, which could as well be that of a disk.
    public static void force(Path path) throws IOException {
        if (IS_WINDOWS && Files.isDirectory(path)) {
            return;
        }
        // Windows refuses to flush a file that is open only for reading, and the JDK reports that as a success.
        try (FileChannel channel = FileChannel.open(path, IS_WINDOWS ? StandardOpenOption.WRITE : StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
