package io.leasehold.attack.hostile;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeCounts;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.testkit.MutantDevice;
import io.leasehold.testkit.Mutation;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/// A process that is a node to be attacked: says where it is, and what it has in use whenever it reads a line; ends with its
/// standard input.
final class VictimMain {
    private static final long MEMORY_BYTES = 64 << 20;

    private VictimMain() {
    }

    /// Its arguments are how its device lies, a [Mutation], and the term of a session.
    public static void main(String[] arguments) throws IOException {
        NodeOptions options = NodeOptions.ofMemory(MEMORY_BYTES).withTerms(Duration.ofSeconds(60), Duration.parse(arguments[1]))
                .withLimits(1024, 4096, 256);
        DeviceOptions soft = options.device().withLinks(Link.TCP, Link.SHARED_MEMORY);
        Mutation lie = Mutation.valueOf(arguments[0]);
        // A node takes a wrapped device for a card, and would start a thread for each queue pair, which it never does in production.
        try (RdmaDevice device = lie == Mutation.NONE ? RdmaDevice.open(soft) : MutantDevice.of(RdmaDevice.open(soft));
                MemoryNode node = MemoryNode.start(device, options);
                BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            if (device instanceof MutantDevice mutant) {
                mutant.mutate(lie);
            }
            System.out.println(node.address());
            while (input.readLine() != null) {
                NodeCounts counts = node.counts();
                System.out.println(counts.sessions() + " sessions, " + counts.leases() + " leases, " + counts.keysInUse() + " keys, "
                        + counts.wordsInUse() + " lease words, " + counts.lockedRanges() + " ranges, " + counts.sessionBytes()
                        + " bytes of sessions, " + counts.device().queuePairs() + " queue pairs");
            }
        }
    }
}
