package io.leasehold.simulation;

import io.leasehold.lease.CapacityException;
import io.leasehold.structures.Codec;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/// Has sweeps and compaction happen during a play: values are long, clients take their time, some leave without closing their handles,
/// and memory runs short.
final class Upkeep {
    /// A value in 3 KiB, all of which are checked, so that a few dozen fill chunks that are worth compacting.
    static final Codec<Long> LONG_VALUES = Codec.of("padded long", (value, out) -> {
        for (int i = 0; i < Upkeep.WORDS; i++) {
            out.putLong(value);
        }
    }, in -> {
        long value = in.getLong();
        for (int i = 1; i < Upkeep.WORDS; i++) {
            if (in.getLong() != value) {
                throw new AssertionError("value " + value + " is torn");
            }
        }
        return value;
    });

    private static final int WORDS = 384;
    private static final long THINK_NANOS_MAX = 120_000_000;
    /// Longer than a handle stays attached.
    private static final long IDLE_NANOS = 6_000_000_000L;

    private Upkeep() {
    }

    /// Comes before each operation of a client.
    static void stir(Stage stage, Client client) {
        int draw = client.chance.nextInt(100);
        if (draw < 3) {
            client.disconnect();
        } else if (draw < 6 && stage.node().counts().heapBytes() > 0) {
            try {
                client.session().successor(Duration.ZERO).allocate(stage.node().memoryBytes());
                throw new AssertionError("all of the node was free");
            } catch (CapacityException _) {
                // The node now asks for sparse heaps to be compacted.
            }
        } else if (draw < 7) {
            LockSupport.parkNanos(IDLE_NANOS);
        } else if (draw < 50) {
            LockSupport.parkNanos(client.chance.nextLong(THINK_NANOS_MAX));
        }
    }
}
