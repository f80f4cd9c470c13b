package io.leasehold.tools.dump;

import io.leasehold.tools.types.Item;
import io.leasehold.tools.types.Progress;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.function.Consumer;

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
    public Path write(Path file) throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.WRITE)) {
                write(out, Path.of(System.getProperty("java.io.tmpdir")));
            }
            return file;
        }
        Path target = Files.exists(file) ? file.toRealPath() : file.toAbsolutePath();
        Path directory = Objects.requireNonNull(target.getParent()).toRealPath();
        Path draft = Files.createTempFile(directory, ".dump", ".partial");
        draft.toFile().deleteOnExit();
        try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.WRITE)) {
            write(Channels.newOutputStream(channel), directory);
            channel.force(true);
            if (!progress.gaps().isEmpty() && Files.exists(target) && Files.size(target) > 0) {
                target = directory.resolve(target.getFileName() + ".incomplete");
            }
            Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(draft);
        }
        // Until then, a power cut may undo the rename.
        try (FileChannel names = FileChannel.open(directory)) {
            names.force(true);
        } catch (IOException e) {
            throw new IOException(target + " is written, but may not survive a power cut, since its directory cannot be synced: " + e, e);
        }
        return target;
    }

    private void write(OutputStream target, Path scratch) throws IOException {
        DumpWriter writer = new DumpWriter(target);
        source.writeTo(((Consumer<Item>) writer::write).andThen(progress::count), scratch);
        writer.finish();
    }
}
