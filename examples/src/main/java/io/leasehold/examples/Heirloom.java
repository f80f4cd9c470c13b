package io.leasehold.examples;

import io.leasehold.lease.Lease;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeUsage;
import io.leasehold.lease.Placement;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/// What a client leaves to others when it is killed: memory that has a name, and none of its session's.
///
/// Runs on two hosts of a cluster at once (`test-cluster/run.sh Heirloom`). The first takes memory of both kinds on each node, and
/// waits to be killed (`test-cluster/kill.sh client1`); the second waits for that as well, and then opens what is left.
public final class Heirloom {
    private static final String USAGE = """
            Usage: Heirloom HOST CONF RUN

            Started by test-cluster/run.sh, it needs no arguments: HOST is 1 for the client to be killed and 2 for its heir, CONF
            names the memcached with which the nodes register, and RUN is an unused name, the same on both hosts.
            """;
    private static final String PROPERTY = "leasehold.cluster.";
    private static final String WORDS = "for whoever comes after me";
    private static final int SESSION_BYTES = 1 << 20;
    private static final Duration TERM = Duration.ofSeconds(5);
    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final Duration LOOK = Duration.ofMillis(50);

    private Heirloom() {
    }

    /// Runs it. The heir exits with 0 if it found what was left and nothing else, with 1 if not, or if nobody died within 90 s.
    public static void main(String[] args) throws InterruptedException {
        String host = args.length > 0 ? args[0] : System.getProperty(PROPERTY + "host", "");
        String conf = args.length > 1 ? args[1] : System.getProperty(PROPERTY + "conf", "");
        String run = args.length > 2 ? args[2] : System.getProperty(PROPERTY + "run", "");
        if (host.isEmpty() || conf.isEmpty() || run.isEmpty()) {
            System.err.print(USAGE);
            System.exit(2);
        }
        try (MemoryLink link = MemoryLink.open("", conf, "", SessionOptions.defaults())) {
            if (host.equals("1")) {
                leave(link.session(), run);
            } else {
                inherit(link.session(), run);
            }
        } catch (IllegalStateException e) {
            System.err.println("Heirloom: " + e.getMessage());
            System.exit(1);
        }
    }

    private static String name(String run, int node) {
        return "heirloom." + run + "." + node;
    }

    private static void leave(Session session, String run) throws InterruptedException {
        for (NodeUsage node : session.usage()) {
            session.allocate(SESSION_BYTES, Placement.on(node.node()));
            NamedMemory heirloom = session.openOrCreate(name(run, node.node()), WORDS.length(), Placement.on(node.node()));
            try (Lease lease = session.acquireWrite(heirloom.address(), heirloom.lengthBytes(), TERM); Arena arena = Arena.ofConfined()) {
                lease.write(0, arena.allocateFrom(WORDS).asSlice(0, WORDS.length()));
            }
        }
        System.out.println("ready to be killed");
        TimeUnit.NANOSECONDS.sleep(PATIENCE.toNanos());
    }

    private static void inherit(Session session, String run) throws InterruptedException {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        int nodes = session.usage().size();
        for (int node = 0; node < nodes; node++) {
            while (!isThere(session, name(run, node))) {
                await(deadline, "nobody left anything");
            }
        }
        while (sessionBytes(session) > 0) {
            await(deadline, "the first client has its memory still; kill it");
        }
        System.out.println("the memory of its session is back");
        for (int node = 0; node < nodes; node++) {
            NamedMemory heirloom = session.open(name(run, node));
            String words = read(session, heirloom);
            System.out.printf(Locale.ROOT, "node %d: '%s'%n", heirloom.address().node(), words);
            if (!words.equals(WORDS)) {
                throw new IllegalStateException("the named memory does not hold what the first client wrote");
            }
            session.freeNamed(heirloom.name());
        }
    }

    private static boolean isThere(Session session, String name) {
        try {
            session.open(name);
            return true;
        } catch (NoSuchNameException _) {
            return false;
        }
    }

    private static long sessionBytes(Session session) {
        return session.usage().stream().mapToLong(NodeUsage::sessionBytes).sum();
    }

    private static void await(long deadlineNanos, String otherwise) throws InterruptedException {
        if (System.nanoTime() - deadlineNanos > 0) {
            throw new IllegalStateException(otherwise);
        }
        TimeUnit.NANOSECONDS.sleep(LOOK.toNanos());
    }

    private static String read(Session session, NamedMemory memory) {
        byte[] bytes = new byte[(int) memory.lengthBytes()];
        try (Lease lease = session.acquireRead(memory.address(), memory.lengthBytes(), TERM)) {
            lease.read(0, MemorySegment.ofArray(bytes));
        }
        return new String(bytes, StandardCharsets.US_ASCII);
    }
}
