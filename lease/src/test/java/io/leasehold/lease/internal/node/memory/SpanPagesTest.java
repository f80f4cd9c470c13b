package io.leasehold.lease.internal.node.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.node.memory.FreeRanges.Span;
import io.leasehold.testkit.RunSeed;
import java.util.Comparator;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class SpanPagesTest implements RunSeed.Reported {
    /// Ranges lie in several pages, and some cross into the next.
    @Test
    void itAgreesWithASortedMap() {
        Random random = new Random(RunSeed.value());
        SpanPages pages = new SpanPages();
        NavigableMap<Long, Span> model = new TreeMap<>();
        for (int step = 0; step < 20_000; step++) {
            long offset = 1000L * random.nextInt(400) + (5L << 32);
            Span known = model.remove(offset);
            if (known != null) {
                pages.remove(known);
            } else {
                model.put(offset, new Span(offset, 50 + 50 * random.nextInt(20)));
                pages.add(model.get(offset));
            }
            long asked = offset + random.nextInt(-2, 3) * 35_000L;
            int length = random.nextInt(1, 1100);
            assertThat(pages.before(asked))
                    .isEqualTo(model.headMap(asked, false).descendingMap().values().stream().findFirst().orElse(null));
            assertThat(pages.from(asked)).isEqualTo(model.tailMap(asked).values().stream().findFirst().orElse(null));
            assertThat(pages.fitting(length)).isEqualTo(model.values().stream().filter(span -> span.lengthBytes() >= length)
                    .min(Comparator.comparingLong(Span::lengthBytes).thenComparingLong(Span::offset)).orElse(null));
            assertThat(pages.longest()).isEqualTo(model.values().stream().mapToLong(Span::lengthBytes).max().orElse(0));
        }
    }
}
