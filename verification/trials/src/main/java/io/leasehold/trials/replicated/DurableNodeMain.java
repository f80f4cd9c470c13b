package io.leasehold.trials.replicated;

import com.google.common.base.Splitter;
import com.google.common.base.Throwables;
import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.DurableNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.testsupport.Jvm;
import io.leasehold.trials.driver.TrialProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;

/// A durable node that is there to be struck. It ends with its parent, when it fails, or when it has left its cluster. It prints
/// its address, or [#REFUSED] and the reason.
///
/// It takes the flags that a [TestCluster] passes, and `--slowness`.
public final class DurableNodeMain {
    /// The policy stops at each request of this principal to write. It prints the name of its thread, and goes on after a line of input.
    static final String STALLER = "staller";
    static final String REFUSED = "it refuses to start: ";
    static final SessionOptions TCP = overTcp(SessionOptions.defaults());

    private DurableNodeMain() {
    }

    /// With little scratch memory, because a client clears it each time that it tries to reach a node that is down.
    private static SessionOptions overTcp(SessionOptions usual) {
        return new SessionOptions(DeviceOptions.soft().withLinks(Link.TCP), usual.principal(), usual.spareQueuePairs(), usual.depth(),
                256 << 10, usual.connectTimeout(), usual.requestTimeout(), usual.drift(), usual.clock());
    }

    /// A cluster of such nodes, none of which runs yet.
    ///
    /// @param slowness how many times slower the clock of authorities runs than that of elections
    static TestCluster cluster(Path root, int size, Mutant mutant, int slowness) throws IOException {
        String classPath = mutant.classPath(root);
        return TestCluster.durable(root, size).inProcesses(_ -> jvm(slowness).classPath(classPath)).logsIn(root).partitionable()
                .clients(_ -> TCP);
    }

    static Jvm jvm(int slowness) {
        return Child.small(Jvm.of(DurableNodeMain.class)).arguments(List.of("--slowness", slowness));
    }

    public static void main(String[] arguments) {
        Semaphore resumed = new Semaphore(0);
        AccessPolicy policy = (principal, _, rights) -> {
            if (principal.equals(STALLER) && rights.contains(AccessRight.WRITE)) {
                System.out.println(Thread.currentThread().getName());
                resumed.acquireUninterruptibly();
            }
            return true;
        };
        Thread.ofPlatform().daemon().name("parent").start(() -> TrialProcess.followParent(_ -> resumed.release()));
        NodeOptions usual = TestNode.optionsIn(arguments);
        // Shared memory would bypass the relays.
        NodeOptions options = usual.withPolicy(policy).withDevice(usual.device().withLinks(Link.LOCAL, Link.TCP))
                .withClock(clock(Integer.parseInt(TestNode.flag(arguments, "--slowness"))));
        System.exit(run(options, Path.of(TestNode.flag(arguments, "--data")),
                Splitter.on(',').splitToList(TestNode.flag(arguments, "--members"))));
    }

    private static int run(NodeOptions options, Path directory, List<String> members) {
        try {
            DurableNode node = DurableNode.start(options, directory, members);
            System.out.println("leasehold node " + options.node() + " at " + node.node().address());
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
}
