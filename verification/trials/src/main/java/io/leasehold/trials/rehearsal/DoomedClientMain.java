package io.leasehold.trials.rehearsal;

import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Delivery;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteLock;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.trials.driver.CallHistory;
import io.leasehold.trials.driver.TrialProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/// The process of a [ClientKill]. It keeps a lock and a delivery, and calls a structure without a pause for each kind that its input names.
final class DoomedClientMain {
    private static final CompletableFuture<Boolean> HOLDS = new CompletableFuture<>();

    private DoomedClientMain() {
    }

    /// Takes the nodes' addresses, the link, the number of replicas, a seed, and the certificate authority or an empty string.
    public static void main(String[] arguments) {
        Path authority = arguments[4].isEmpty() ? null : Path.of(arguments[4]);
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.valueOf(arguments[1])));
        Leasehold client = Credentials.identify(Leasehold.builder().nodes(arguments[0]).options(options), Credentials.DOOMED, authority)
                .lazy().connect();
        int replicas = Integer.parseInt(arguments[2]);
        SplittableRandom random = new SplittableRandom(Long.parseLong(arguments[3]));
        Thread.ofPlatform().daemon().start(() -> hold(client, ClientKill.openJobs(client, replicas)));
        TrialProcess.followParent(words -> {
            Kind kind = Kind.valueOf(words.getFirst());
            RehearsedHistory subject = new RehearsedHistory(new RehearsedStructure.Setting(Plan.RECORDED + kind, false, false, replicas,
                    TestCluster.LONG, new Excuses(), random), kind, false);
            RehearsedStructure.User user = new RehearsedStructure.User(Plan.USERS, client, false, random.split());
            CallHistory history = new CallHistory(Span::now, state -> TrialProcess.tellParent(kind.name() + " " + state.line()));
            Thread.ofPlatform().daemon().start(() -> {
                for (RehearsedHistory.Target target = subject.open(user); HOLDS.join();) {
                    subject.call(history, target, user);
                }
            });
        });
    }

    /// A busy machine can cost a living client its lock or its delivery, which it then takes again.
    private static void hold(Leasehold client, RemoteQueue<Long> jobs) {
        RemoteLock lock = null;
        for (Delivery<Long> job = null; ; Site.pass(Duration.ofMillis(100))) {
            job = job != null && job.renew() ? job : RehearsedQueue.interruptibly(() -> jobs.receive(TestCluster.LONG));
            if (lock == null || !lock.isHeldByCurrentThread()) {
                lock = client.lockBuilder(ClientKill.LOCK).timeout(TestCluster.LONG).open();
                lock.lock();
                HOLDS.complete(true);
            }
        }
    }
}
