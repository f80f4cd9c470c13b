package io.leasehold.structures.internal.format.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ReturnedRangeTest {
    private static final long LAST_SERIAL = (1 << 22) - 1;

    private static ReturnedRange range(long serial, int from, int count, long rank) {
        return ReturnedRange.of(SegmentLayout.pointer(serial, 4096), from, count, rank);
    }

    @Test
    void theWordIsAsDrawn() {
        assertThat(range(1, 2, 3, 0x1_0004).word()).isEqualTo(1L << 42 | 2L << 27 | 3L << 16 | 4);
        ReturnedRange greatest = range(LAST_SERIAL, 32_767, 1024, -1);
        assertThat(List.of(greatest.from(), greatest.to(), greatest.rank())).containsExactly(32_767, 32_767 + 1024, 65_535);
        assertThat(greatest.segmentsBehind(SegmentLayout.pointer(0, 64))).isEqualTo(-1);
    }

    @Test
    void theOrderIsByRankAndThenByPlace_alsoWhereThoseWrapAround() {
        List<ReturnedRange> ordered = List.of(range(1, 9, 1, 65_535), range(LAST_SERIAL, 5, 1, 65_536), range(0, 1, 1, 65_536),
                range(0, 2, 1, 65_536));
        List<ReturnedRange> words = new ArrayList<>(ordered.reversed());
        words.add(new ReturnedRange(0));
        assertThat(ReturnedRange.inOrder(words)).isEqualTo(ordered);
    }

    @Test
    void aStampIsAsDrawn_andAMarkKeepsIt() {
        long stamp = QueueSlot.stamp(65_535, -1);
        assertThat(QueueSlot.markOver(stamp, 5)).isEqualTo(1L << 61 | 65_535L << 38 | 5);
        assertThat(QueueSlot.isStamped(QueueSlot.markOver(QueueSlot.FREE, -1))).isFalse();
    }

    @Test
    void stampedSegmentsAreAsDrawn_andGrowAndShrinkWhereSerialsAndRanksWrapAround() {
        StampedSegments one = new StampedSegments(0).with(range(1, 9, 1, 4), 6);
        assertThat(one.word()).isEqualTo(1L << 42 | 7L << 27 | 4);
        StampedSegments all = one.with(range(LAST_SERIAL, 0, 1, 65_535), 0).with(range(3, 0, 1, 5), 0);
        assertThat(all.word()).isEqualTo(LAST_SERIAL << 42 | 9L << 27 | 4L << 16 | 65_535);
        assertThat(all.narrowedTo(List.of(range(1, 9, 1, 5), range(3, 0, 1, 4))).word()).isEqualTo(1L << 42 | 9L << 27 | 2L << 16 | 4);
        assertThat(all.narrowedTo(List.of()).isVacant()).isTrue();
        assertThat(all.has(SegmentLayout.pointer(4, 64))).isFalse();
        assertThat(all.with(range(5000, 0, 1, 5), 0).has(SegmentLayout.pointer(5000, 64))).isTrue();
    }

    @Test
    void onlyAdjacentRangesThatFitAreJoined() {
        assertThat(range(1, 0, 64, 7).joinedWith(range(1, 64, 2, 7))).isEqualTo(range(1, 0, 66, 7));
        assertThat(range(1, 0, 64, 7).joinedWith(range(1, 65, 2, 7))).isNull();
        assertThat(range(1, 0, 64, 7).joinedWith(range(2, 64, 2, 7))).isNull();
        assertThat(range(1, 0, 64, 7).joinedWith(range(1, 64, 2, 8))).isNull();
        assertThat(range(1, 0, 1024, 7).joinedWith(range(1, 1024, 1, 7))).isNull();
    }
}
