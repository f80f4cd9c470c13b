package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class LaggingConsumerTest {
    /// Each element of an acknowledged queue has a word of its own, so no word tells how far the others have got.
    @Test
    void aOneSidedConsumerCatchesUpInFewRoundTrips() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20));
                Leasehold slow = Leasehold.connect(node.address().toString());
                Leasehold quick = Leasehold.connect(node.address().toString())) {
            var lagging = slow.queue("queue", Codec.INT).acknowledged(Duration.ofHours(1)).path(AccessPath.ONE_SIDED).open();
            var leading = quick.queue("queue", Codec.INT).acknowledged(Duration.ofHours(1)).open();
            leading.addAll(IntStream.range(0, 2000).boxed().toList());
            assertThat(lagging.poll()).isZero();
            assertThat(leading.drainTo(new ArrayList<>(), 1900)).isEqualTo(1900);
            long before = slow.session().roundTrips();
            assertThat(lagging.poll()).isEqualTo(1901);
            assertThat(slow.session().roundTrips() - before).isLessThan(40);
        }
    }
}
