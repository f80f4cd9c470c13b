package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;

import io.leasehold.structures.Codec;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.internal.format.map.BlockView;
import io.leasehold.structures.internal.format.map.HeaderWord;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.RunBlocks;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import io.leasehold.structures.internal.memory.Memory;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.zip.CRC32C;

/// What clients of a structure read of its memory, which other clients have written.
public final class StructureDecoders {
    private static final int BLOCK_BYTES = 128;
    private static final Codec<String> TEXT = Codec.UTF_8;
    private static final RunBlocks<String> ELEMENTS = new RunBlocks<>(TEXT, 7);

    private StructureDecoders() {
    }

    /// All of them.
    public static List<Decoder> all() {
        return List.of(new Decoder("block of an entry", StructureDecoders::entry, List.of(block())),
                new Decoder("block of elements", StructureDecoders::elements,
                        List.of(ELEMENTS.encode(List.of("one", "another")).toArray(ValueLayout.JAVA_BYTE))),
                new Decoder("root of a queue", StructureDecoders::queue, List.of(queueRoot())),
                new Decoder("words of a map", StructureDecoders::mapWords, List.of(new byte[16])),
                new Decoder("slots of a queue", StructureDecoders::queueSlots,
                        List.of(words(QueueSlot.run(3, 64, 2), QueueSlot.hold(QueueSlot.TAKEN, 2, 7)))));
    }

    private static byte[] block() {
        MemorySegment block = MemorySegment.ofArray(new byte[BLOCK_BYTES]);
        KeyValueBlock.seal(block, (short) 1, (short) 2, 3, 5, 17, 0);
        return block.toArray(ValueLayout.JAVA_BYTE);
    }

    private static byte[] queueRoot() {
        MemorySegment root = MemorySegment.ofArray(new byte[QueueShape.ROOT_BYTES]);
        QueueShape.of(QueueOptions.unbounded(), TEXT).encode(root, 64);
        root.set(ValueLayout.JAVA_LONG_UNALIGNED, QueueShape.FORMAT_AT, QueueShape.FORMAT);
        return root.toArray(ValueLayout.JAVA_BYTE);
    }

    private static byte[] words(long... words) {
        return MemorySegment.ofArray(words).toArray(ValueLayout.JAVA_BYTE);
    }

    /// Whoever writes a bad block can also compute its checks: they are made right where that is possible.
    private static void entry(byte[] bytes) {
        if (bytes.length < KeyValueBlock.HEADER_BYTES) {
            return;
        }
        MemorySegment block = MemorySegment.ofArray(bytes);
        if (KeyValueBlock.isHeader(block)
                && KeyValueBlock.bytes(KeyValueBlock.keyBytes(block), KeyValueBlock.valueBytes(block)) <= bytes.length) {
            KeyValueBlock.seal(block, KeyValueBlock.keyCodec(block), KeyValueBlock.valueCodec(block), KeyValueBlock.keyBytes(block),
                    KeyValueBlock.valueBytes(block), KeyValueBlock.hash(block), KeyValueBlock.expiry(block));
        }
        BlockView view = new BlockView();
        view.of(block);
        if (view.isKeyIntact()) {
            promise(KeyValueBlock.key(block).byteSize() <= bytes.length, "a key within its block");
            if (view.isValueIntact()) {
                promise(view.value().byteSize() <= bytes.length, "a value within its block");
                TEXT.decode(view.value());
            }
        }
    }

    private static void elements(byte[] bytes) {
        if (bytes.length < Memory.GRANULE) {
            return;
        }
        MemorySegment block = MemorySegment.ofArray(bytes);
        int length = block.get(ValueLayout.JAVA_INT_UNALIGNED, RunBlocks.LENGTH_AT);
        if (length >= 0 && length <= bytes.length - RunBlocks.ENDS_AT) {
            CRC32C check = new CRC32C();
            check.update(bytes, RunBlocks.ENDS_AT, length);
            block.set(ValueLayout.JAVA_INT_UNALIGNED, RunBlocks.CHECKSUM_AT, (int) check.getValue());
        }
        try {
            int count = Math.clamp(RunBlocks.count(block), 1, QueueSlot.RUN_MAX);
            RunBlocks<String>.Elements elements = ELEMENTS.open(block, count);
            for (int i = 0; i < count; i++) {
                elements.get(i);
            }
        } catch (IllegalStateException e) {
            promise(e.getMessage().contains("damaged"), "a damaged block is called so, and not " + e);
        }
    }

    private static void queue(byte[] bytes) {
        MemorySegment root = MemorySegment.ofArray(java.util.Arrays.copyOf(bytes, QueueShape.ROOT_BYTES));
        // So that not all are refused for their first word.
        root.set(ValueLayout.JAVA_LONG_UNALIGNED, QueueShape.FORMAT_AT, QueueShape.FORMAT);
        try {
            QueueShape shape = QueueShape.decode("queue", root);
            promise(shape.slots() > 0 && new SegmentLayout(shape.slots()).bytes() > 0, "a queue whose segments can be: " + shape);
        } catch (IllegalArgumentException e) {
            // Refused.
            return;
        }
    }

    private static void mapWords(byte[] bytes) {
        for (long word : longs(bytes)) {
            promise(SlotWord.address(word) >= 0 && SlotWord.address(word) % Memory.GRANULE == 0, "a slot leads to a block");
            promise(SlotWord.isEmpty(SlotWord.empty(word)), "an emptied slot is empty");
            long next = HeaderWord.next(word, word, 64);
            promise(!HeaderWord.isMoved(word) || next >= 0 && next % Memory.GRANULE == 0, "keys have moved to a block");
        }
    }

    private static void queueSlots(byte[] bytes) {
        for (long word : longs(bytes)) {
            promise(QueueSlot.lengthBytes(word) >= 0 && QueueSlot.block(word) >= 0, "a run is somewhere");
            promise(QueueSlot.runCount(word) >= 0 && QueueSlot.holdCount(word) >= 0, "a run has a length");
            promise(!QueueSlot.isLeft(word) || QueueSlot.isWaiting(word), "what may be taken waits");
        }
    }

    private static long[] longs(byte[] bytes) {
        return MemorySegment.ofArray(bytes).asSlice(0, bytes.length & -Long.BYTES).toArray(ValueLayout.JAVA_LONG_UNALIGNED);
    }
}
