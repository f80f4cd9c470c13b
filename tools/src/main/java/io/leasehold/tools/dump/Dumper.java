package io.leasehold.tools.dump;

import io.leasehold.structures.Leasehold;
import io.leasehold.tools.types.Contents;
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
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/// Copies structures into a dump. It holds only a few entries at a time, and changes nothing at the nodes.
public final class Dumper {
    private final Leasehold client;
    private final InstantSource clock;
    private final Progress progress;

    public Dumper(Leasehold client, InstantSource clock, Progress progress) {
        this.client = client;
        this.clock = clock;
        this.progress = progress;
    }

    /// A file appears only when it is complete and synced, and only its owner may read it. A pipe or a device is written directly.
    public void write(List<Item.Structure> structures, Path file) throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.WRITE)) {
                write(structures, out);
            }
            return;
        }
        Path target = Files.exists(file) ? file.toRealPath() : file.toAbsolutePath();
        Path directory = Objects.requireNonNull(target.getParent()).toRealPath();
        Path draft = Files.createTempFile(directory, ".dump", ".partial");
        draft.toFile().deleteOnExit();
        try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.WRITE)) {
            write(structures, Channels.newOutputStream(channel));
            channel.force(true);
            Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(draft);
        }
        // Until then, a power cut may undo the rename.
        try (FileChannel names = FileChannel.open(directory)) {
            names.force(true);
        } catch (IOException e) {
            throw new IOException(target + " is complete, but may not survive a power cut, since its directory cannot be synced: " + e, e);
        }
    }

    private void write(List<Item.Structure> structures, OutputStream target) throws IOException {
        DumpWriter writer = new DumpWriter(target);
        Consumer<Item> out = ((Consumer<Item>) writer::write).andThen(progress::count);
        for (Item.Structure structure : structures) {
            out.accept(structure);
            structure.contents().dump(new Contents.Job(client, clock, progress), structure, out);
        }
        writer.finish();
    }
}
