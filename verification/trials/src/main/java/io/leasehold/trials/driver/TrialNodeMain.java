package io.leasehold.trials.driver;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeCounts;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rig.Child;
import io.leasehold.rig.TestNode;
import io.leasehold.testsupport.Jvm;
import java.time.Duration;
import java.util.List;

/// A memory node that is there to be killed: prints its address, then, for each line of its standard input, what it has in use; and
/// ends with its parent.
public final class TrialNodeMain {
    /// The line of input to which the node responds with only its free bytes.
    public static final String FREE_BYTES = "free";

    private TrialNodeMain() {
    }

    /// The JVM of one at which a session lives for `sessionTerm` without a heartbeat.
    public static Jvm jvm(Duration sessionTerm) {
        return Child.small(Jvm.of(TrialNodeMain.class)).arguments(List.of("--session-term", sessionTerm));
    }

    public static void main(String[] arguments) {
        NodeOptions options = TestNode.optionsIn(arguments);
        Duration sessionTerm = Duration.parse(TestNode.flag(arguments, "--session-term"));
        try (MemoryNode node = MemoryNode.start(options.withTerms(options.maxTerm(), sessionTerm))) {
            System.out.println("leasehold node 0 at " + node.address());
            for (String line = IO.readln(); line != null; line = IO.readln()) {
                System.out.println(line.equals(FREE_BYTES) ? Long.toString(node.counts().freeBytes()) : inUse(node.counts()));
            }
        }
    }

    /// Without what the node keeps for the next lease: its windows, unbound, and its regions.
    private static String inUse(NodeCounts counts) {
        return "sessions, leases, keys, words, ranges, session bytes, named bytes, heap bytes, quarantined bytes, free bytes, "
                + "bound windows, queue pairs, threads: "
                + List.of(counts.sessions(), counts.leases(), counts.keysInUse(), counts.wordsInUse(), counts.lockedRanges(),
                        counts.sessionBytes(), counts.namedBytes(), counts.heapBytes(), counts.quarantinedBytes(), counts.freeBytes(),
                        counts.device().boundWindows(), counts.device().queuePairs(), counts.device().threads());
    }
}
