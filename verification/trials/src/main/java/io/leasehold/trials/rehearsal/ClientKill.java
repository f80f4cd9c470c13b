package io.leasehold.trials.rehearsal;

import com.google.common.base.Splitter;
import com.google.common.base.Verify;
import com.google.common.collect.Maps;
import io.leasehold.lease.Session;
import io.leasehold.rig.Child;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Delivery;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.QueueBuilder;
import io.leasehold.structures.RemoteLock;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.Await;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testsupport.Jvm;
import io.leasehold.trials.driver.CallState;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/// Kills a client process amid its calls, which join the histories of the other users. For one thread at a time.
final class ClientKill implements AutoCloseable {
    static final String LOCK = "doomed-lock";
    static final String JOBS = "doomed-jobs";
    private static final int CALLS_MIN = 10;

    private final Leasehold observer;
    private final Map<Kind, RehearsedHistory> subjects;
    private final RemoteQueue<Long> jobs;
    private final Child child;
    private final Thread reader;

    private enum Holding { LOCK, DELIVERY, SESSION }

    ClientKill(Site site, Leasehold observer, List<RehearsedHistory> recorded, long seed) throws IOException {
        this.observer = observer;
        subjects = Maps.uniqueIndex(recorded, subject -> subject.kind);
        int replicas = recorded.getFirst().replicas;
        jobs = openJobs(observer, replicas);
        jobs.add(seed);
        child = new Child(Child.small(Jvm.of(DoomedClientMain.class)).options(Span.JVM_OPTION)
                .arguments(List.of(String.join(",", site.cluster.addresses()), site.deployment.link().name(), replicas, seed,
                        site.credentials.map(files -> files.authority().toString()).orElse("")))
                .builder().redirectError(site.root.resolve("doomed.log").toFile()));
        reader = Thread.ofPlatform().daemon().start(() -> child.output().lines().forEach(this::record));
    }

    static RemoteQueue<Long> openJobs(Leasehold client, int replicas) {
        QueueBuilder<Long> builder = client.queue(JOBS, Codec.LONG).acknowledged(Duration.ofSeconds(1)).timeout(TestCluster.LONG);
        return (replicas > 0 ? builder.replicas(replicas) : builder).open();
    }

    private void record(String line) {
        List<String> parts = Splitter.on(' ').limit(2).splitToList(line);
        Objects.requireNonNull(subjects.get(Kind.valueOf(parts.getFirst()))).history.add(CallState.parse(parts.getLast()));
    }

    private static Stream<Operation> callsOf(RehearsedHistory subject) {
        return subject.history.operations().stream().filter(call -> call.client() == Plan.USERS);
    }

    /// Waits until the client is at work. That it is seen to hold everything shows that [#check] can fail.
    void awaitWork() {
        subjects.keySet().forEach(kind -> child.tell(kind.name()));
        subjects.values().forEach(one -> Await.until(TestCluster.LONG, "the client uses " + one, () -> callsOf(one).count() > CALLS_MIN));
        awaitHoldings(List.of(Holding.values()));
    }

    /// Sends SIGKILL, and returns a line for the journal.
    String kill() throws InterruptedException {
        Verify.verify(child.isAlive(), "%s", child.describe());
        child.kill();
        reader.join();
        List<Operation> calls = subjects.values().stream().flatMap(ClientKill::callsOf).toList();
        return "the client is killed amid " + calls.stream().filter(Operation::isPending).count() + " of its " + calls.size() + " calls";
    }

    /// Waits until the dead client holds nothing, and reads what it has written before a later scene can destroy that.
    void check() {
        awaitHoldings(List.of());
        jobs.close();
        RehearsedStructure.User user = new RehearsedStructure.User(Plan.USERS + 1, observer, false, new SplittableRandom(0));
        subjects.values().stream().filter(one -> one.upheavals.isEmpty()).forEach(one -> new Worker<>(one, user).checkAll());
    }

    private void awaitHoldings(List<Holding> expected) {
        Replicas.poll(() -> Stream.of(Holding.values()).filter(this::isHeld).toList(), _ -> true, "the doomed client holds " + expected,
                expected::equals);
    }

    private boolean isHeld(Holding holding) {
        return switch (holding) {
            case LOCK -> {
                try (RemoteLock lock = observer.lockBuilder(LOCK).open()) {
                    yield !lock.tryLock();
                }
            }
            // What has destroyed all other structures with as many replicas may have destroyed the job.
            case DELIVERY -> subjects.values().stream().anyMatch(subject -> subject.upheavals.isEmpty())
                    && Optional.ofNullable(RehearsedQueue.interruptibly(() ->
                            jobs.receive(Duration.ZERO))).map(Delivery::release).isEmpty();
            case SESSION -> {
                Session all = observer.session().cluster().successor(TestCluster.LONG);
                yield all.nodes().stream().flatMap(node -> all.on(node).clients().sessions().stream())
                        .anyMatch(session -> session.principal().equals(Credentials.DOOMED));
            }
        };
    }

    @Override
    public void close() {
        child.close();
    }
}
