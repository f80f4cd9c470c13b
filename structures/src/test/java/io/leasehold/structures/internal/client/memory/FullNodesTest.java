package io.leasehold.structures.internal.client.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class FullNodesTest {
    private final AtomicLong nanos = new AtomicLong(-5);
    private final FullNodes full = new FullNodes(nanos::get);

    @Test
    void fullNodesComeLast_inTheOrderOfTheirRefusals() {
        full.add(2);
        nanos.incrementAndGet();
        full.add(0);

        assertThat(full.contains(2)).isTrue();
        assertThat(full.contains(1)).isFalse();
        assertThat(full.last(List.of(0, 3, 2, 1))).containsExactly(3, 1, 2, 0);
    }

    @Test
    void aRefusalIsForgotten() {
        full.add(0);
        nanos.addAndGet(FullNodes.REMEMBERED_NANOS);

        assertThat(full.last(List.of(0, 1))).containsExactly(0, 1);
        assertThat(full.contains(0)).isFalse();
    }
}
