package io.leasehold.lease.internal.node.fabric;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.LeaseBacking;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.node.memory.Atomics;
import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.internal.shared.ProcessLimits;
import io.leasehold.rdma.internal.stream.PinningDevice;
import io.leasehold.testkit.ForwardingDevice;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// What only speeds a node up takes no locked memory that its sessions and leases may need.
final class LockedMemoryTest {
    private static final long MIB = 1 << 20;
    private static final NodeOptions OPTIONS = NodeOptions.ofMemory(8 * MIB).withLimits(4, 64, 64);

    private static final class Card extends ForwardingDevice implements PinningDevice {
        private final long limitBytes;

        /// @param limitMebibytes negative for no limit
        Card(long limitMebibytes) {
            super(RdmaDevice.open(OPTIONS.device()));
            limitBytes = limitMebibytes < 0 ? Long.MAX_VALUE : limitMebibytes * MIB;
        }

        @Override
        public long lockableBytes() {
            return limitBytes;
        }
    }

    @ParameterizedTest
    @CsvSource({"-1, 8", "86, 3", "10, 0"})
    void atomicsKeepOnlySpareMemoryRegistered(long limitMebibytes, int pieces) {
        Card card = new Card(limitMebibytes);
        try (NodeFabric fabric = NodeFabric.open(card, true, OPTIONS, new NodeFabric.Limits(16, 16, 1), request -> request.reject(""))) {
            Atomics atomics = fabric.atomics();
            long before = card.resources().regions();
            for (long offset = 0; offset < OPTIONS.memoryBytes(); offset += MIB) {
                atomics.add(offset, 7);
                assertThat(atomics.compareAndSet(offset, 7, 8)).isTrue();
            }
            assertThat(card.resources().regions() - before).isEqualTo(pieces);
        }
    }

    @ParameterizedTest
    @CsvSource({"-1, REGION, true", "4096, REGION, false", "10, WINDOW, true"})
    void underALimitNoLeaseIsRegisteredTwice(long limitMebibytes, LeaseBacking backing, boolean hasSideKeys) {
        try (Card card = new Card(limitMebibytes)) {
            assertThat(new SideLimits(card, OPTIONS, backing).keys.tryAcquire()).isEqualTo(hasSideKeys);
        }
    }

    @Test
    void onlyALimitHasAGauge(@TempDir Path root) throws IOException {
        Files.writeString(Files.createDirectories(root.resolve("proc/self")).resolve("status"), "VmLck:\t 0 kB\nVmPin:\t 9216 kB\n");
        ProcessLimits process = new ProcessLimits(root, () -> 0);
        try (Card limited = new Card(10); Card unlimited = new Card(-1)) {
            assertThat(LockedMemory.usage(limited, process)).contains(new LimitUsage(Limit.LOCKED_MEMORY, 9 * MIB, 10 * MIB));
            assertThat(LockedMemory.usage(unlimited, process)).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"unlimited, 0, 4294967295, false", "8589934592, 0, 4294967295, true", "8589934592, 4000, 4294967295, false",
        "8589934592, 4000, 65536, true"})
    void onlyTheCapabilityOfTheHostLiftsTheLimit(String limit, String capabilities, long users, boolean isLimited, @TempDir Path root)
            throws IOException {
        Path self = Files.createDirectories(root.resolve("proc/self"));
        Files.writeString(self.resolve("limits"), "Max locked memory         " + limit + "    unlimited    bytes\n");
        Files.writeString(self.resolve("status"), "CapPrm:\t000001ffffffffff\nCapEff:\t" + capabilities + "\n");
        Files.writeString(self.resolve("uid_map"), "         0          0 " + users + "\n");

        assertThat(new ProcessLimits(root, () -> 0).lockableBytes()).isEqualTo(isLimited ? 8L << 30 : Long.MAX_VALUE);
    }
}
