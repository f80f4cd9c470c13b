package io.leasehold.trials.replicated;

import com.google.common.base.Splitter;
import com.google.common.base.Throwables;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.DurableNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.Link;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;

/// A durable node that is there to be struck. It ends with its parent, when it fails, or when it has left its cluster. It prints
/// [#STARTED], or [#REFUSED] and the reason.
///
/// Arguments: its number, its port, its data directory, its log file, the members, and how many times slower its clock runs.
public final class DurableNodeMain {
    /// The policy stops at each request of this principal to write. It prints the name of its thread, and goes on after a line of input.
    static final String STALLER = "staller";
    static final String STARTED = "started";
    static final String REFUSED = "refused: ";
    private static final long MEMORY_BYTES = 64 << 20;

    private DurableNodeMain() {
    }

    public static void main(String[] arguments) throws IOException {
        System.setErr(new PrintStream(new FileOutputStream(arguments[3], true), true, StandardCharsets.UTF_8));
        Semaphore resumed = new Semaphore(0);
        AccessPolicy policy = (principal, _, rights) -> {
            if (principal.equals(STALLER) && rights.contains(AccessRight.WRITE)) {
                System.out.println(Thread.currentThread().getName());
                resumed.acquireUninterruptibly();
            }
            return true;
        };
        Thread.ofPlatform().daemon().name("parent").start(() -> followParent(resumed));
        NodeOptions usual = NodeOptions.ofMemory(MEMORY_BYTES);
        // Shared memory would bypass the relays.
        NodeOptions options = usual.withNode(Integer.parseInt(arguments[0])).withPolicy(policy)
                .withDevice(usual.device().withAddress("127.0.0.1", Integer.parseInt(arguments[1])).withLinks(Link.LOCAL, Link.TCP))
                .withClock(clock(Integer.parseInt(arguments[5])));
        System.exit(run(options, Path.of(arguments[2]), Splitter.on(',').splitToList(arguments[4])));
    }

    private static int run(NodeOptions options, Path directory, List<String> members) {
        try {
            DurableNode node = DurableNode.start(options, directory, members);
            System.out.println(STARTED);
            node.whenEnded().join();
            return 0;
        } catch (RuntimeException e) {
            System.err.println(Throwables.getStackTraceAsString(e));
            if (e instanceof UncheckedIOException) {
                System.out.println(REFUSED + String.valueOf(e.getMessage()).replace('\n', ' '));
            }
            return 1;
        }
    }

    /// A clock that runs `slowness` times slower than the system's.
    static LongSupplier clock(int slowness) {
        return () -> System.nanoTime() / slowness;
    }

    private static void followParent(Semaphore resumed) {
        try {
            for (int next = System.in.read(); next >= 0; next = System.in.read()) {
                resumed.release(next == '\n' ? 1 : 0);
            }
        } catch (IOException _) {
            // The parent has gone.
        }
        Runtime.getRuntime().halt(0);
    }
}
