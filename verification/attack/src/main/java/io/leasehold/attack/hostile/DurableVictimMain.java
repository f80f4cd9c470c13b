package io.leasehold.attack.hostile;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.DurableNode;
import io.leasehold.lease.NodeOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/// A durable node whose calls and streams are attacked. It prints its address, and then what its peers hold for each line of its input.
final class DurableVictimMain {
    /// The maps that an [Intruder] may write, may only read, and may not use.
    static final String WRITABLE = "writable";
    static final String READABLE = "readable";
    static final String SECRET = "secret";
    /// What follows the first two of those in the names of further structures with the same rights.
    static final String QUEUE = "-queue";
    static final String ACKNOWLEDGED_QUEUE = "-acknowledged";
    static final String COUNTER = "-counter";

    private static final long MEMORY_BYTES = 64 << 20;
    /// Each of these ends with its stream, whereas the engine's loops stay.
    private static final String STREAM_THREADS = "leasehold-(member--?\\d+|node-0-providers)";

    private DurableVictimMain() {
    }

    /// Takes the data directory, the term of a session, and whether the node has no policy.
    public static void main(String[] arguments) {
        NodeOptions options = NodeOptions.ofMemory(MEMORY_BYTES).withTerms(Duration.ofSeconds(60), Duration.parse(arguments[1]))
                .withPolicy(Boolean.parseBoolean(arguments[2]) ? AccessPolicy.ALLOW_ALL : DurableVictimMain::allows);
        try (DurableNode durable = DurableNode.start(options, Path.of(arguments[0]), List.of())) {
            IO.println(durable.node().address());
            while (IO.readln() != null) {
                IO.println(durable.node().counts().sessions() + " sessions, " + Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> thread.getName().matches(STREAM_THREADS)).count() + " threads of streams");
            }
        }
    }

    private static boolean allows(String principal, AccessPolicy.Target target, Set<AccessRight> rights) {
        return !principal.equals("intruder") || target.name().startsWith(WRITABLE)
                || (target.name().startsWith(READABLE) && rights.equals(Set.of(AccessRight.READ)));
    }
}
