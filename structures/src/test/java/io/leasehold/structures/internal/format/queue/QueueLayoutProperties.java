package io.leasehold.structures.internal.format.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.structures.Codec;
import io.leasehold.structures.DeliveryMode;
import io.leasehold.structures.Protection;
import io.leasehold.structures.QueueOptions;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.Size;

/// The drawings of the queue's words and blocks.
final class QueueLayoutProperties {
    @Property
    void runKeepsWhatWasPutIntoIt(@ForAll @LongRange(min = 1, max = 0xFFFF_FFFFL) long block,
            @ForAll @IntRange(min = 1, max = 0x7FFF) int units, @ForAll @IntRange(min = 1, max = QueueSlot.RUN_MAX) int count) {
        long run = QueueSlot.run(block, units * 64, count);
        assertThat(run).isPositive();
        assertThat(QueueSlot.block(run)).isEqualTo(block);
        assertThat(QueueSlot.lengthBytes(run)).isEqualTo(units * 64);
        assertThat(QueueSlot.runCount(run)).isEqualTo(count);
    }

    @Property
    void holdKeepsItsTag(@ForAll @IntRange(min = QueueSlot.MARKED, max = QueueSlot.TAKEN) int state,
            @ForAll @IntRange(min = 1, max = QueueSlot.RUN_MAX) int count, @ForAll long tag) {
        long hold = QueueSlot.hold(state, count, tag);
        assertThat(QueueSlot.state(hold)).isEqualTo(state);
        assertThat(QueueSlot.holdCount(hold)).isEqualTo(count);
        assertThat(hold & QueueSlot.TAG_MASK).isEqualTo(tag & QueueSlot.TAG_MASK);
    }

    @Example
    void slotIsAsDrawn() {
        assertThat(QueueSlot.run(0xFFFF_FFFFL, 0x7FFF * 64, 64)).isEqualTo(0b1000000_111111111111111L << 32 | 0xFFFF_FFFFL);
        assertThat(QueueSlot.LENGTH_SHIFT + QueueSlot.LENGTH_BITS).isEqualTo(QueueSlot.RUN_COUNT_SHIFT);
        assertThat(QueueSlot.HOLD_COUNT_SHIFT + QueueSlot.COUNT_BITS).isEqualTo(QueueSlot.STATE_SHIFT);
        assertThat(QueueSlot.hold(QueueSlot.TAKEN, 64, -1)).isEqualTo(0b100_1000000L << 54 | (1L << 54) - 1);
        assertThat(QueueSlot.state(0)).isEqualTo(QueueSlot.FREE);
        assertThat(QueueSlot.runCount(0)).as("no run").isZero();
        assertThat(QueueSlot.run(1, 0x1F_8000 * 64, 1)).as("format 5").isEqualTo(0b111111_0000001L << 47 | 1);
        assertThatThrownBy(() -> QueueSlot.run(1, 0x20_0000 * 64, 1)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> QueueSlot.run(1L << 32, 64, 1)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> QueueSlot.run(1, 64, 65)).isInstanceOf(IllegalArgumentException.class);
        assertThat(RunBlocks.ENDS_AT + Integer.BYTES + RunBlocks.ENCODED_BYTES_MAX).isLessThan(0x1F_FFFF * 64);
        assertThat(QueueSlot.isHeavy(QueueSlot.run(1, 64 * 64, 4))).isFalse();
        assertThat(QueueSlot.isHeavy(QueueSlot.run(1, 65 * 64, 4))).isTrue();
    }

    /// A page of slots from `start` on.
    private static SlotPage page(int start, long... words) {
        return new SlotPage(1, start, start + words.length / 2, MemorySegment.ofArray(words));
    }

    @Example
    void aPageShowsRunsAndWhatIsTakenTogether() {
        long three = QueueSlot.run(1, 64, 3);
        long one = QueueSlot.run(2, 64, 1);
        long taken = QueueSlot.hold(QueueSlot.TAKEN, 2, 7);
        long mark = QueueSlot.hold(QueueSlot.MARKED, 1, 8);
        SlotPage page = page(10, three, taken, 0, 0, 0, 0, one, mark, 0, 0, one, 0);
        assertThat(IntStream.range(10, 17).map(page::runAt)).containsExactly(10, 10, 10, 13, -1, 15, -1);
        assertThat(page.firstLeft(10)).isEqualTo(12);
        assertThat(page.firstVacant(10)).isEqualTo(14);
        assertThat(page.firstVacantAnywhere(12)).isEqualTo(14);
        assertThat(page.waiting(10)).as("nothing counts behind a vacant slot").isEqualTo(BitSet.valueOf(new long[] {0b11 << 12}));
        assertThat(page.startFor(12)).isEqualTo(10);
        assertThat(page.startFor(13)).isEqualTo(13);
        assertThat(page.startFor(14)).isEqualTo(14);
        assertThat(page.place(12)).isEqualTo(new ElementPlace(1, 12, 0, 10, three));
        assertThat(page.isAllTaken()).isFalse();
    }

    /// Whoever took all of a heavy block at once has given it back; the others are left to who recycles the segment.
    @Example
    void blocksAreGivenBackOnce() {
        long light = QueueSlot.run(1, 1024, 1);
        long heavy = QueueSlot.run(2, 4096, 1);
        long heavyPair = QueueSlot.run(3, 4096, 2);
        long torn = QueueSlot.run(4, 4096, 2);
        long both = QueueSlot.hold(QueueSlot.TAKEN, 3, 7);
        long single = QueueSlot.hold(QueueSlot.TAKEN, 1, 8);
        SlotPage page = page(0, light, single, heavy, both, heavyPair, single, 0, 0, torn, single, 0, single);
        assertThat(page.isAllTaken()).isTrue();
        List<Long> left = new ArrayList<>();
        page.forEachBlockLeft(left::add);
        assertThat(left).containsExactly(light, torn);
    }

    @Property
    void segmentPointers(@ForAll @IntRange(min = 0, max = 1023) int node,
            @ForAll @LongRange(min = 1, max = 0xFFFF_FFFFL) long block, @ForAll long serial,
            @ForAll @IntRange(min = -1_000_000, max = 1_000_000) int distance) {
        long pointer = SegmentLayout.pointer(serial, (long) node << 38 | block << 6);
        assertThat(SegmentLayout.address(pointer)).isEqualTo((long) node << 38 | block << 6);
        assertThat(SegmentLayout.serial(pointer)).isEqualTo(serial & 0x3F_FFFFL);
        assertThat(SegmentLayout.distance(pointer, SegmentLayout.pointer(serial + distance, 64))).isEqualTo(distance);
        long element = (long) node << 38 | 0x1234_5678L << 6;
        assertThat(SegmentLayout.addressOfBlock(pointer, QueueSlot.run(SegmentLayout.blockAt(element), 64, 1))).isEqualTo(element);
    }

    @Example
    void segmentIsAsDrawn() {
        SegmentLayout layout = new SegmentLayout(4);
        assertThat(layout.bytes()).isEqualTo(64 + 4 * 16);
        assertThat(new SegmentLayout(5).bytes()).isEqualTo(64 + 128);
        long pointer = SegmentLayout.pointer(7, 1L << 38 | 64);
        assertThat(pointer).isEqualTo(7L << 42 | 1L << 32 | 1);
        long address = SegmentLayout.address(pointer);
        assertThat(layout.next(pointer) - address).isZero();
        assertThat(layout.run(pointer, 0) - address).isEqualTo(64);
        assertThat(layout.hold(pointer, 0) - address).isEqualTo(72);
        assertThat(layout.run(pointer, 3) - address).isEqualTo(112);
        assertThatThrownBy(() -> layout.run(pointer, 4)).isInstanceOf(IndexOutOfBoundsException.class);
        MemorySegment image = layout.image(7, 11);
        assertThat(image.byteSize()).isEqualTo(layout.bytes());
        assertThat(SegmentLayout.word(image, 0)).as("next").isZero();
        assertThat(SegmentLayout.word(image, 1)).as("serial").isEqualTo(7);
        assertThat(SegmentLayout.word(image, 8)).as("run of the first slot").isEqualTo(11);
        assertThat(SegmentLayout.word(image, 9)).isZero();
    }

    @Example
    void elementsBetween() {
        SegmentLayout layout = new SegmentLayout(4);
        long last = SegmentLayout.pointer(0x3F_FFFFL, 64);
        long first = SegmentLayout.pointer(0, 128);
        assertThat(layout.between(last, 3, first, 2)).as("serials wrap").isEqualTo(3);
        assertThat(layout.between(first, 2, last, 3)).isEqualTo(-3);
    }

    @Property
    void rootKeepsTheShape(@ForAll @IntRange(min = 1) int capacity, @ForAll @IntRange(min = 2, max = 32768) int slots,
            @ForAll boolean isAcknowledged, @ForAll @LongRange(min = 1_000_000, max = 86_400_000_000_000L) long visibility) {
        DeliveryMode delivery = isAcknowledged ? DeliveryMode.ACKNOWLEDGED : DeliveryMode.AT_MOST_ONCE;
        QueueShape shape = new QueueShape(capacity, slots, delivery, visibility, "ü".repeat(30));
        MemorySegment root = MemorySegment.ofArray(new byte[QueueShape.ROOT_BYTES]);
        shape.encode(root, 0x1234);
        assertThat(SegmentLayout.word(root, 0)).as("written last").isZero();
        root.set(ValueLayout.JAVA_LONG_UNALIGNED, 0, QueueShape.FORMAT);
        assertThat(QueueShape.decode("q", root)).isEqualTo(shape);
        for (int line : new int[] {64, 128, 192}) {
            assertThat(SegmentLayout.word(root, line / 8)).isEqualTo(0x1234);
        }
        for (int line : new int[] {256, 320, 384}) {
            assertThat(SegmentLayout.word(root, line / 8)).isZero();
        }
        assertThat(root.get(ValueLayout.JAVA_INT_UNALIGNED, 8)).isEqualTo(capacity);
        assertThat(root.get(ValueLayout.JAVA_INT_UNALIGNED, 12)).isEqualTo(slots);
        assertThat(root.get(ValueLayout.JAVA_LONG_UNALIGNED, 16)).as("code of %s", delivery).isEqualTo(isAcknowledged ? 1 : 0);
        for (long unknown : new long[] {-1, 2, 1L << 32}) {
            root.set(ValueLayout.JAVA_LONG_UNALIGNED, 16, unknown);
            assertThatThrownBy(() -> QueueShape.decode("q", root)).hasMessageContainingAll("damaged", "delivery " + unknown);
        }
    }

    @Property(tries = 100)
    void blocksKeepElements(@ForAll @Size(min = 1, max = QueueSlot.RUN_MAX) List<@Size(max = 300) byte[]> elements) {
        RunBlocks<byte[]> blocks = new RunBlocks<>(Codec.BYTES, 0xC0DEC);
        MemorySegment block = blocks.encode(elements);
        int length = 4 * elements.size() + elements.stream().mapToInt(element -> element.length).sum();
        assertThat(block.byteSize() % 64).isZero();
        assertThat(block.byteSize()).isBetween(16L + length, 16L + length + 63);
        assertThat(block.get(ValueLayout.JAVA_BYTE, 0)).isEqualTo((byte) 2);
        assertThat(block.get(ValueLayout.JAVA_SHORT_UNALIGNED, 2)).isEqualTo((short) elements.size());
        assertThat(block.get(ValueLayout.JAVA_INT_UNALIGNED, 4)).isEqualTo(0xC0DEC);
        assertThat(block.get(ValueLayout.JAVA_INT_UNALIGNED, 8)).isEqualTo(length);
        assertThat(block.get(ValueLayout.JAVA_INT_UNALIGNED, 16)).as("end of the first").isEqualTo(elements.getFirst().length);
        RunBlocks<byte[]>.Elements opened = blocks.open(block, elements.size());
        for (int i = 0; i < elements.size(); i++) {
            assertThat(opened.get(i)).isEqualTo(elements.get(i));
        }
    }

    @Example
    void longElementsShareNoBlock() {
        RunBlocks<byte[]> blocks = new RunBlocks<>(Codec.BYTES, 1);
        List<byte[]> elements = List.of(new byte[100_000], new byte[100_000], new byte[100_000]);
        assertThat(RunBlocks.count(blocks.encode(elements))).isEqualTo(2);
        assertThat(RunBlocks.count(blocks.encode(List.of(new byte[1 << 20], new byte[0])))).isEqualTo(1);
    }

    @Property
    void damageIsSeen(@ForAll @Size(min = 1, max = 100) byte[] element, @ForAll int where,
            @ForAll @IntRange(min = 0, max = 7) int bit) {
        RunBlocks<byte[]> blocks = new RunBlocks<>(Codec.BYTES, 0xC0DEC);
        MemorySegment block = blocks.encode(List.of(element));
        // Byte 1 of the header is not used, nor what follows the encoding.
        int at = 2 + Math.floorMod(where, RunBlocks.ENDS_AT + Integer.BYTES - 2 + element.length);
        block.set(ValueLayout.JAVA_BYTE, at, (byte) (block.get(ValueLayout.JAVA_BYTE, at) ^ 1 << bit));
        assertThatThrownBy(() -> blocks.open(block, 1)).isInstanceOf(IllegalStateException.class).hasMessageContaining("damaged");
    }

    @Example
    void optionsAreChecked() {
        QueueOptions options = QueueOptions.unbounded();
        assertThatThrownBy(() -> options.withCapacity(0)).hasMessageContaining("capacity 0");
        assertThatThrownBy(() -> options.withSlotsPerSegment(1)).hasMessageContaining("slotsPerSegment 1");
        assertThatThrownBy(() -> options.withSlotsPerSegment(32769)).hasMessageContaining("slotsPerSegment 32769");
        assertThatThrownBy(() -> options.withTimeout(Duration.ZERO)).hasMessageContaining("timeout");
        assertThatThrownBy(() -> options.acknowledged(Duration.ofDays(2))).hasMessageContaining("visibility");
        assertThat(options.withProtection(Protection.BLOCK).protection()).isEqualTo(Protection.BLOCK);
    }
}
