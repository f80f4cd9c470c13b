package io.leasehold.trials.rehearsal;

import com.google.common.base.Preconditions;
import io.leasehold.lease.DurableNode;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeSettings;
import io.leasehold.lease.WatchedPolicy;
import io.leasehold.rdma.Link;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Ports;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A node at a fixed address, in this JVM or in a process of its own. Over TCP all others reach it through a relay. Thread-safe.
final class Node implements AutoCloseable {
    private static final int DESCRIPTORS = 512;

    final int number;
    final Path directory;
    /// How far its wall clock is ahead, if it is durable and in this JVM.
    volatile Duration skew = Duration.ZERO;

    private final Plan.Deployment deployment;
    private final Optional<Credentials> credentials;
    private final int port;
    private final @Nullable Relay relay;
    private @Nullable Running running;

    /// @param hasEnded whether it has stopped by itself
    private record Running(BooleanSupplier hasEnded, Consumer<Boolean> stopper, @Nullable Process process) {
    }

    private Node(Node former, Path directory) {
        deployment = former.deployment;
        credentials = former.credentials;
        number = former.number;
        port = former.port;
        relay = null;
        this.directory = directory;
    }

    Node(Plan.Deployment deployment, Optional<Credentials> credentials, int number, Path directory) throws IOException {
        this.credentials = credentials;
        this.deployment = deployment;
        this.number = number;
        this.directory = directory;
        port = Ports.unused();
        relay = deployment.link() == Link.TCP ? new Relay(port) : null;
    }

    String address() {
        return relay != null ? relay.address() : "127.0.0.1:" + port;
    }

    /// The port at which it listens.
    int port() {
        return port;
    }

    /// Another node at the same port, to which this one's address then leads too.
    Node successor(Path otherDirectory) {
        return new Node(this, otherDirectory);
    }

    synchronized boolean isStarted() {
        return running != null;
    }

    synchronized boolean hasEnded() {
        return running != null && running.hasEnded.getAsBoolean();
    }

    synchronized void start(List<String> members) throws IOException {
        Preconditions.checkState(running == null, "node %s runs", number);
        running = deployment.hasProcesses() ? startProcess(members) : startHere(members);
    }

    private Running startHere(List<String> members) {
        NodeOptions usual = NodeOptions.ofMemory((long) deployment.mebibytes() << 20);
        Optional<WatchedPolicy> policy = credentials.map(Credentials::policy).map(WatchedPolicy::of);
        NodeOptions options = policy.map(usual::withPolicy).orElse(usual).withNode(number)
                .withDevice(usual.device().withAddress("127.0.0.1", port).withLinks(deployment.link(), Link.TCP, Link.LOCAL));
        NodeSettings.Builder builder = NodeSettings.builder().advertise(members.get(number));
        NodeSettings settings = credentials.map(Credentials::ofNode).map(builder::tls).orElse(builder).build();
        if (!deployment.isDurable()) {
            MemoryNode node = MemoryNode.start(options, settings);
            return new Running(() -> false, _ -> {
                node.close();
                policy.ifPresent(WatchedPolicy::close);
            }, null);
        }
        // The API has no way to give a node a wrong clock.
        InstantSource clock = () -> Instant.now().plus(skew);
        DurableNode node = (DurableNode) Hidden.call("io.leasehold.replication.ReplicationNode", "start", options, settings, directory,
                members, clock, new SecureRandom());
        return new Running(node.whenEnded()::isDone, _ -> {
            node.close();
            policy.ifPresent(WatchedPolicy::close);
        }, null);
    }

    private Running startProcess(List<String> members) throws IOException {
        Jvm jvm = Jvm.of(Commands.MAIN).shortLived()
                .options("-Xmx192m", "-XX:+ExitOnOutOfMemoryError", "--sun-misc-unsafe-memory-access=allow")
                .arguments(List.of("node", "--memory", deployment.mebibytes() + "m", "--node", number, "--port", port,
                        "--until-stdin-closes"));
        jvm = deployment.isDurable() ? jvm.arguments(List.of("--data", directory, "--members", String.join(",", members)))
                : jvm.arguments("--advertise", members.get(number));
        jvm = jvm.arguments(credentials.map(Credentials::optionsOfNode).orElse(List.of()));
        List<String> command = Stream.concat(Stream.of("sh", "-c", "ulimit -n " + DESCRIPTORS + " && exec \"$@\"", "node"),
                jvm.command().stream()).toList();
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(Path.of(directory + ".log").toFile())).start();
        if (process.inputReader().readLine() == null) {
            throw new IOException("node " + number + " does not start; see its log");
        }
        return new Running(() -> !process.isAlive(), isAbrupt -> {
            signal(process, isAbrupt ? "KILL" : "TERM");
            signal(process, "CONT");
            awaitExit(process);
        }, process);
    }

    private static void signal(Process process, String signal) {
        try {
            if (process.isAlive()) {
                awaitExit(new ProcessBuilder("sh", "-c", "kill -$0 $1", signal, Long.toString(process.pid())).start());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// [Process#onExit] needs the common pool, on which nodes are stopped.
    private static void awaitExit(Process process) {
        Await.until(Site.HANG, "process " + process.pid() + " has ended", () -> !process.isAlive());
    }

    /// @param isAbrupt whether it can tell nobody. In this JVM it still closes its files, and can call other members.
    synchronized void stop(boolean isAbrupt) {
        if (running != null) {
            if (isAbrupt) {
                cut();
            }
            running.stopper.accept(isAbrupt);
            running = null;
        }
    }

    void cut() {
        Optional.ofNullable(relay).ifPresent(Relay::cut);
    }

    synchronized void pause() {
        if (running != null && running.process != null) {
            signal(running.process, "STOP");
        } else if (relay != null) {
            relay.hold();
        }
    }

    /// Ends a cut, a pause and a wrong clock.
    synchronized void heal() {
        skew = Duration.ZERO;
        Optional.ofNullable(relay).ifPresent(Relay::restore);
        if (running != null && running.process != null) {
            signal(running.process, "CONT");
        }
    }

    @Override
    public void close() {
        stop(true);
        Optional.ofNullable(relay).ifPresent(Relay::close);
    }
}
