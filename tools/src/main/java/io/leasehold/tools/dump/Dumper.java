package io.leasehold.tools.dump;

import com.google.common.primitives.Longs;
import io.leasehold.structures.Codec;
import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.StructureInfo;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/// Copies structures into a dump. It holds only a few entries at a time, and changes nothing at the nodes.
public final class Dumper {
    /// It reads each entry once, and must not do a janitor's work.
    private static final MapOptions SCANNING = MapOptions.defaults().withLocationCacheEntries(0).withJanitorPause(Duration.ZERO);

    private final Leasehold client;
    private final InstantSource clock;
    private final Progress progress;

    public Dumper(Leasehold client, InstantSource clock, Progress progress) {
        this.client = client;
        this.clock = clock;
        this.progress = progress;
    }

    /// A file appears only when it is complete and synced, and only its owner may read it. A pipe or a device is written directly.
    public void write(List<StructureInfo> structures, Path file) throws IOException {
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

    private void write(List<StructureInfo> structures, OutputStream target) throws IOException {
        DumpWriter writer = new DumpWriter(target);
        Consumer<Item> out = ((Consumer<Item>) writer::write).andThen(progress::count);
        for (StructureInfo info : structures) {
            out.accept(new Item.Structure(info.kind(), info.name(), info.codecs(), info.capacity(), info.visibility(), info.replicas(),
                    info.partitions()));
            writeContents(info, out);
        }
        writer.finish();
    }

    private void writeContents(StructureInfo info, Consumer<Item> out) {
        List<Codec<byte[]>> codecs = info.codecs().stream().map(Codec::raw).toList();
        switch (info.kind()) {
            case MAP -> {
                try (var map = client.map(info.name(), codecs.getFirst(), codecs.getLast()).options(SCANNING).open()) {
                    map.scan().forEach(entry -> out.accept(new Item.Entry(entry.key(), entry.value(),
                            entry.timeToLive().isZero() ? 0 : clock.millis() + entry.timeToLive().toMillis())));
                }
            }
            case SORTED_MAP -> {
                try (var map = client.sortedMap(info.name(), KeyOrder.raw(info.codecs().getFirst()), codecs.getLast()).open()) {
                    map.forEach((key, value) -> out.accept(new Item.Entry(key, value, 0)));
                }
            }
            case QUEUE -> {
                try (var queue = client.queue(info.name(), codecs.getFirst()).open()) {
                    queue.scan().forEach(element -> out.accept(new Item.Bytes(element)));
                }
            }
            case COUNTER -> {
                try (var counter = client.counter(info.name()).open()) {
                    out.accept(new Item.Bytes(Longs.toByteArray(counter.get())));
                }
            }
            case MEMORY -> {
                Pieces memory = new Pieces(client, info.name(), info.capacity(), info.replicas());
                for (long offset = 0; offset < info.capacity(); offset += Pieces.BYTES) {
                    out.accept(new Item.Bytes(memory.read(offset, (int) Math.min(Pieces.BYTES, info.capacity() - offset))));
                }
            }
            case LOCK, OTHER, OBJECT -> throw new IllegalArgumentException("a dump cannot hold the " + info);
        }
    }
}
