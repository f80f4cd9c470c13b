package io.leasehold.examples.s3.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.Codec;
import java.lang.foreign.MemorySegment;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/// A replicated store outlives the servers that wrote it, so its records keep their codecs and bytes.
final class RecordedStoreTest {
    private static final UUID ID = new UUID(1, 2);

    @Test
    void recordsKeepTheirBytes() {
        assertThat(Chunks.CHUNK_BYTES).isEqualTo(261_120);
        assertThat(Content.State.values()).extracting(Enum::name).containsExactly("OPENED", "SEALED", "CLOSED");
        assertThat(String.join("\n", record(Root.class, new Root(ID, 3, List.of(new Root.Branch("k", ID)))),
                record(Leaf.class, new Leaf("b", ID, 3, true, List.of(new Head("k", ID, 4, "e", 5)))),
                record(Content.class, new Content("b", "k", Map.of("h", "v"), true, Content.State.SEALED, 3,
                        List.of(new Part(4, ID, 5, "e", 6)), List.of(new Content.Loose(ID, 7, 8)))),
                record(Upload.class, new Upload(ID, "b", "k", 3)), record(Chunks.Key.class, new Chunks.Key(ID, 3))))
                .isEqualToIgnoringWhitespace("""
                        Root#45fee75c126195e6
                        0101000000000000000200000000000000030000000000000001010000000101010000006b010100000000000000020000000000
                        0000
                        Leaf#60788b3ec15f58b2
                        010100000062010100000000000000020000000000000003000000000000000101010000000101010000006b0101000000000000
                        00020000000000000004000000000000000101000000650500000000000000
                        Content#ab6bcde61475f775
                        01010000006201010000006b01010000000101000000680101000000760101060000005345414c45440300000000000000010100
                        00000104000000010100000000000000020000000000000005000000000000000101000000650600000000000000010100000001
                        010100000000000000020000000000000007000000000000000800000000000000
                        Upload#8f800a565a3239ab
                        010100000000000000020000000000000001010000006201010000006b0300000000000000
                        Key#a6c1ea5b8ccd3fc9
                        010100000000000000020000000000000003000000
                        """);
    }

    private static <R extends Record> String record(Class<R> type, R value) {
        Codec<R> codec = Codec.ofRecord(type);
        byte[] bytes = new byte[Math.toIntExact(codec.encodedBytes(value))];
        codec.encode(value, MemorySegment.ofArray(bytes));
        return codec.name() + " " + HexFormat.of().formatHex(bytes);
    }
}
