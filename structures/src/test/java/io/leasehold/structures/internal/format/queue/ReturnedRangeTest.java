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
    void onlyAdjacentRangesThatFitAreJoined() {
        assertThat(range(1, 0, 64, 7).joinedWith(range(1, 64, 2, 7))).isEqualTo(range(1, 0, 66, 7));
        assertThat(range(1, 0, 64, 7).joinedWith(range(1, 65, 2, 7))).isNull();
        assertThat(range(1, 0, 64, 7).joinedWith(range(2, 64, 2, 7))).isNull();
        assertThat(range(1, 0, 1024, 7).joinedWith(range(1, 1024, 1, 7))).isNull();
    }
}
