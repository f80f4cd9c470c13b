package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;
import static io.leasehold.attack.RendezvousDecoders.text;

import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.leasehold.tools.dump.DumpReader;
import io.leasehold.tools.dump.DumpWriter;
import io.leasehold.tools.types.Contents;
import io.leasehold.tools.types.Item;
import io.leasehold.tools.types.Types;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What `leasehold restore` reads of a dump.
final class DumpDecoders {
    private static final int DIGEST_BYTES = 32;
    private static final int VERSION_AT = 7;

    private DumpDecoders() {
    }

    static List<Decoder> all() {
        return List.of(new Decoder("dump", DumpDecoders::dump, Stream.of(
                written(List.of(new Item.Structure(type("map"), "map", List.of("utf8", "long"), 0, Duration.ZERO, 3, 2,
                            Map.of("groupsPerSubtable", 4L, "maxDepth", 9L)),
                        new Item.Entry(text("key"), new byte[8], 1000), new Item.Gap("map", "partition 1"))),
                written(List.of(new Item.Structure(type("object"), "object", List.of("type", "utf8", "long"), 0, Duration.ZERO, 1, 1),
                        new Item.Bytes(text("state")), new Item.Bytes(text("")))),
                written(List.of(new Item.Structure(type("queue"), "queue", List.of("utf8"), 9, Duration.ofSeconds(1), 0, 1),
                        new Item.Bytes(text("one")), new Item.Bytes(text("")))),
                written(List.of(new Item.Structure(type("counter"), "counter", List.of(), 8, Duration.ZERO, 0, 1),
                            new Item.Bytes(new byte[8]),
                        new Item.Structure(Types.MEMORY, "memory", List.of(), 4, Duration.ZERO, 0, 1), new Item.Bytes(new byte[4]))))
                .map(dump -> Arrays.copyOf(dump, dump.length - DIGEST_BYTES)).toList()));
    }

    private static byte[] written(List<Item> items) {
        var bytes = new ByteArrayOutputStream();
        try {
            DumpWriter writer = new DumpWriter(bytes);
            items.forEach(writer::write);
            writer.finish();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    private static List<Item> outline(List<Item> items) {
        return items.stream().filter(item -> item instanceof Item.Structure || item instanceof Item.Gap).toList();
    }

    /// Whoever writes a bad dump can also compute its digest, so the right one is appended.
    private static void dump(byte[] body) {
        byte[] dump = Bytes.concat(body, Hashing.sha256().hashBytes(body).asBytes());
        List<Item> verified = verified(dump);
        List<Item> items = new ArrayList<>();
        try {
            DumpReader.read(new ByteArrayInputStream(dump), items::add);
        } catch (IOException e) {
            promise(verified == null, "a dump that passes the check can be read, and this cannot: " + e);
            return;
        }
        promise(verified != null && outline(items).equals(outline(verified)), "the check finds the same structures and gaps");
        promise(verified != null && items.stream().anyMatch(Item::isDated) == verified.stream().anyMatch(Item::isDated),
                "the check finds a date if there is one");
        promise(dump[VERSION_AT] == 1 || Arrays.equals(written(items), dump), "a dump of the current format has one form");
        dump[Math.floorMod(Arrays.hashCode(body), dump.length)] ^= 1;
        promise(verified(dump) == null, "a dump with a wrong bit is refused");
    }

    private static @Nullable List<Item> verified(byte[] dump) {
        try {
            return DumpReader.verify(new ByteArrayInputStream(dump));
        } catch (IOException e) {
            return null;
        }
    }

    private static Contents type(String name) {
        return Types.named(name).orElseThrow();
    }
}
