package io.leasehold.tools.dump;

import com.google.common.base.Preconditions;
import io.leasehold.rdma.internal.shared.HostSystem;
import io.leasehold.tools.types.Item;
import io.leasehold.tools.types.Progress;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Writes the file of a dump.
public final class Dumper {
    private final Source source;
    private final Progress progress;

    /// Where the structures come from. It holds only a few entries at a time, and changes nothing.
    public interface Source {
        /// Passes on all items, with `scratch` as a directory for temporary files.
        void writeTo(Consumer<Item> out, Path scratch) throws IOException;
    }

    public Dumper(Source source, Progress progress) {
        this.source = source;
        this.progress = progress;
    }

    /// A file appears only when it is finished and synced, and only its owner may read it. A pipe or a device is written directly.
    ///
    /// @return where the dump is. One with gaps goes beside an earlier file, which may have the last copy of what is missing.
    /// @throws IOException also if something else has written the file meanwhile, which then stays
    public Path write(Path file) throws IOException {
        return write(file, true);
    }

    /// As [#write(Path)].
    ///
    /// @throws IllegalArgumentException if the file has content, and it is not to replace that
    public Path write(Path file, boolean replaces) throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.WRITE)) {
                write(out, Path.of(System.getProperty("java.io.tmpdir")));
            }
            return file;
        }
        Path target = Files.exists(file) ? file.toRealPath() : file.toAbsolutePath();
        Path directory = Objects.requireNonNull(target.getParent()).toRealPath();
        List<Object> earlier = versionOf(target);
        Preconditions.checkArgument(replaces || earlier.isEmpty(), "%s exists; add --force to replace it", file);
        Path draft = Files.createTempFile(directory, ".dump", ".partial");
        draft.toFile().deleteOnExit();
        try {
            try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.WRITE)) {
                write(Channels.newOutputStream(channel), directory);
                channel.force(true);
            }
            if (!progress.gaps().isEmpty() && !versionOf(target).isEmpty()) {
                target = directory.resolve(target.getFileName() + ".incomplete");
                earlier = versionOf(target);
            }
            replace(target, earlier, draft);
        } finally {
            Files.deleteIfExists(draft);
        }
        // Until then, a power cut may undo the rename.
        try {
            HostSystem.force(directory);
        } catch (IOException e) {
            throw new IOException(target + " is written, but may not survive a power cut, since its directory cannot be synced: " + e, e);
        }
        return target;
    }

    /// What tells a file from a later one of its name; nothing if it is missing or empty.
    private static List<Object> versionOf(Path file) throws IOException {
        try {
            BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
            return found.size() == 0 ? List.of() : Arrays.asList(found.fileKey(), found.lastModifiedTime(), found.size());
        } catch (NoSuchFileException _) {
            return List.of();
        }
    }

    /// A rename would overwrite another dump's file. So this claims a free name by a hard link. If the name is taken, it locks the file,
    /// and renames only if the file is still the expected one.
    private static synchronized void replace(Path target, List<Object> expected, Path draft) throws IOException {
        try {
            Files.createLink(target, draft);
            Files.delete(draft);
            return;
        } catch (FileSystemException | UnsupportedOperationException _) {
            // The name is taken, or the file system has no links.
        }
        // Windows replaces no file that is open.
        boolean canLock = Files.isWritable(target) && !HostSystem.isWindows();
        try (FileChannel old = canLock ? FileChannel.open(target, StandardOpenOption.WRITE) : null) {
            lock(old);
            List<Object> found = versionOf(target);
            if (!found.isEmpty() && !found.equals(expected)) {
                throw new IOException("something else has written " + target + " meanwhile; that stays, and this dump is discarded");
            }
            Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    private static void lock(@Nullable FileChannel file) {
        try {
            if (file != null) {
                FileLock _ = file.lock();
            }
        } catch (IOException _) {
            // Where the file system has no locks, the comparison misses only a dump that ends in the same instant.
        }
    }

    private void write(OutputStream target, Path scratch) throws IOException {
        DumpWriter writer = new DumpWriter(target);
        source.writeTo(item -> {
            writer.write(item);
            if (DumpedTokens.in(item).isEmpty()) {
                progress.count(item);
            }
        }, scratch);
        writer.finish();
    }
}
