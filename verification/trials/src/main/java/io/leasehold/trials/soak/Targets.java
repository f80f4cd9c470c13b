package io.leasehold.trials.soak;

import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.rig.TestCluster;
import io.leasehold.testsupport.Relay;
import io.leasehold.trials.TrialNodeMain;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// What the soak disturbs: the node, a relay and the clients. One thread disturbs and measures them, and any thread may use a client.
final class Targets implements AutoCloseable {
    private final Plan plan;
    private final Tally tally;
    private final Child node;
    private final TestCluster cluster;
    private final Relay relay;
    private final AtomicReferenceArray<@Nullable ClientProcess> clients = new AtomicReferenceArray<>(Plan.CLIENTS);
    private OptionalLong restoreNanos = OptionalLong.empty();

    /// Starts the node and the relay.
    Targets(Plan plan, Tally tally) throws IOException {
        this.plan = plan;
        this.tally = tally;
        cluster = TrialNodeMain.start(plan.nodeMebibytes(), Plan.SESSION_TERM);
        node = cluster.node(0).child();
        relay = cluster.relay(0);
    }

    void startClient(int number) throws IOException {
        boolean usesTcp = number % 2 == 0;
        clients.set(number, new ClientProcess(number, usesTcp ? relay.address() : cluster.node(0).endpoint().toString(),
                usesTcp ? Link.TCP : Link.SHARED_MEMORY, plan.losesWrites(), tally));
    }

    /// The latest process of a client.
    ClientProcess client(int number) {
        return Objects.requireNonNull(clients.get(number));
    }

    /// Whether an earlier disturbance still affects what this one needs. Other disturbances may overlap with it.
    boolean isBlocked(Disturbance disturbance) {
        return switch (disturbance.kind()) {
            case KILL, PAUSE_CLIENT -> !isRunning(disturbance.client());
            case PAUSE_NODE -> isNodePaused();
            case CUT, HOLD -> restoreNanos.isPresent();
        };
    }

    void inflict(Disturbance disturbance) throws IOException {
        switch (disturbance.kind()) {
            case KILL -> {
                client(disturbance.client()).close();
                startClient(disturbance.client());
            }
            case PAUSE_CLIENT -> client(disturbance.client()).child().pause(disturbance.length());
            case PAUSE_NODE -> node.pause(disturbance.length());
            case CUT -> failNetwork(relay::cut, disturbance.length());
            case HOLD -> failNetwork(relay::hold, disturbance.length());
        }
        tally.count(disturbance);
    }

    private void failNetwork(Runnable failure, Duration length) {
        failure.run();
        restoreNanos = OptionalLong.of(System.nanoTime() + length.toNanos());
    }

    /// Ends a network outage whose time is over. Pauses end by themselves.
    void restoreIfDue() {
        if (restoreNanos.isPresent() && System.nanoTime() - restoreNanos.getAsLong() >= 0) {
            relay.restore();
            restoreNanos = OptionalLong.empty();
        }
    }

    boolean isUndisturbed() {
        return restoreNanos.isEmpty() && !isNodePaused() && IntStream.range(0, Plan.CLIENTS).allMatch(this::isRunning);
    }

    private boolean isRunning(int number) {
        return client(number).isReady() && !client(number).child().isPaused();
    }

    boolean isNodePaused() {
        return node.isPaused();
    }

    /// All bytes that the node cannot allocate, including those in quarantine. It blocks while the node is paused.
    long usedBytes() {
        return plan.nodeBytes() - Long.parseLong(node.ask(TrialNodeMain.FREE_BYTES));
    }

    ProcessHandle node() {
        return node.process().toHandle();
    }

    @Override
    public void close() {
        IntStream.range(0, Plan.CLIENTS).mapToObj(clients::get).filter(Objects::nonNull).forEach(ClientProcess::close);
        cluster.close();
    }
}
