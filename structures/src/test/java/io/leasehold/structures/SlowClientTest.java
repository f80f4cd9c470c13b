package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.internal.client.memory.LeaseTerms;
import io.leasehold.structures.internal.client.memory.Memories;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.memory.Memory;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A client that is too slow for its leases asks for longer ones instead of starting over for ever.
@Timeout(120)
final class SlowClientTest {
    private static final Duration TERM = Duration.ofMillis(100);

    @Test
    void anOperationThatOutlastsEveryUsualLeaseEnds() {
        MapOptions options = MapOptions.defaults().withMaxDepth(2).withTimeout(Duration.ofSeconds(60));
        try (TestCluster deployment = Clusters.start(1, Link.LOCAL)) {
            Memory memory = Memories.open(deployment.session(Clusters.WRITER), "map", MapRoot.bytes(2), Protection.STRUCTURE,
                    new LeaseTerms(TERM, TERM, TERM, TERM.multipliedBy(100), true));
            try (var map = OnMemory.map(memory, "map", Codec.INT, Codec.INT, options)) {
                map.put(1, 1);

                int result = map.compute(1, (_, value) -> {
                    // This stands for a thread that gets no processor between its read and its CAS.
                    LockSupport.parkNanos(2 * TERM.toNanos());
                    return value + 1;
                });

                assertThat(result).isEqualTo(2);
            }
        }
    }
}
