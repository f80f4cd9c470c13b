package io.leasehold.lease.internal.node.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ChunkTableTest {
    /// Spaces from 64 bytes to 4 GiB share pages and hints.
    @Test
    void itFindsTheSpaceThatHoldsAllOfARange() {
        Random random = new Random(1);
        List<Allocation> spaces = new ArrayList<>();
        for (long offset = 4096; spaces.size() < 200;) {
            long lengthBytes = 64L << random.nextInt(random.nextInt(4) == 0 ? 27 : 12);
            spaces.add(new Allocation(offset, lengthBytes, lengthBytes, new Allocation.Use.Named(1, "space"), null, 1, 0));
            offset += lengthBytes + 64L * random.nextInt(2) + (random.nextInt(20) == 0 ? 1L << 38 : 0);
        }
        ChunkTable table = new ChunkTable(spaces);

        for (int i = 0; i < 20_000; i++) {
            Allocation near = spaces.get(random.nextInt(spaces.size()));
            long offset = near.offset() + random.nextInt(3) * near.lengthBytes() / 2 + 8L * random.nextInt(-2, 3);
            assertThat(table.find(offset, 16)).isSameAs(spaces.stream().filter(one -> one.covers(offset, 16)).findAny().orElse(null));
        }
        assertThat(LongStream.of(Long.MIN_VALUE, -8, 0, Long.MAX_VALUE - 7, Long.MAX_VALUE))
                .allMatch(offset -> table.find(offset, 8) == null);
    }
}
