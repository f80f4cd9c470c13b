package io.leasehold.examples;

import io.leasehold.examples.cli.Arguments;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Session;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/// A durable cluster on this host: a process for each node, and their data in a temporary directory that goes with them.
public final class DurableNodes implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    /// Each waits 10 s, and three new JVMs on busy cores may need longer to elect a leader.
    private static final int FORMING_ATTEMPTS = 6;

    private final Path directory;
    private final List<ChildProcess> processes = new CopyOnWriteArrayList<>();
    private volatile String members = "";

    private static final class Flags {
        @Option(names = "--node", paramLabel = "HOST:PORT,...", defaultValue = "",
                description = "uses these durable nodes instead of starting three")
        String nodes = "";
    }

    /// Makes the directory, and starts no node yet.
    public DurableNodes() throws IOException {
        directory = Files.createTempDirectory("leasehold-demo-");
        // Ctrl-C must not leave the data behind either.
        Runtime.getRuntime().addShutdownHook(new Thread(this::close, "durable nodes"));
    }

    /// Runs an example whose only option is `--node`, prints its lines, and returns the exit status.
    public static int runExample(String name, List<String> arguments, Function<Leasehold, List<String>> example)
            throws IOException, InterruptedException {
        Flags flags = new Flags();
        CommandSpec command = CommandSpec.forAnnotatedObject(flags).name("leasehold example " + name);
        try {
            if (!Arguments.parse(command, arguments, System.out)) {
                return 0;
            }
        } catch (IllegalArgumentException e) {
            System.err.println(name + ": " + e.getMessage() + "; see --help");
            return 2;
        }
        try {
            withClient(flags.nodes, client -> example.apply(client).forEach(System.out::println));
            return 0;
        } catch (LeaseException | IllegalArgumentException | CompletionException e) {
            System.err.println(name + ": " + e.getMessage());
            return 1;
        }
    }

    /// Runs `work` with a client of the nodes at `addresses`, or of three new nodes if that is empty.
    private static void withClient(String addresses, Consumer<Leasehold> work) throws IOException, InterruptedException {
        if (!addresses.isEmpty()) {
            try (Leasehold client = Leasehold.connect(addresses)) {
                work.accept(client);
            }
            return;
        }
        try (DurableNodes nodes = new DurableNodes()) {
            withClient(nodes.startThree(), work);
        }
    }

    /// Starts three small nodes, and returns the list of their addresses once they listen.
    public String startThree() throws IOException, InterruptedException {
        start(3, List.of("--memory", "64m", "--until-stdin-closes"));
        for (ChildProcess process : processes) {
            process.awaitFirstLine(TIMEOUT);
        }
        return members;
    }

    /// Three replicas, or as many as the cluster has members. It waits for a cluster that is still forming.
    public static int replicasFor(Leasehold client) {
        for (int attempt = 1; ; attempt++) {
            try {
                // A look-up waits for the catalogue's leader, which the list of members does not.
                client.describe("any");
                return Math.min(3, client.members().list().size());
            } catch (NodeUnavailableException e) {
                if (attempt == FORMING_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    /// Starts the nodes, each with the `common` arguments besides its own.
    synchronized void start(int count, List<String> common) throws IOException {
        members = String.join(",", freeAddresses(count));
        for (int node = 0; node < count; node++) {
            List<String> arguments = new ArrayList<>(common);
            arguments.addAll(List.of("--data", directory.resolve("node-" + node).toString(), "--node", String.valueOf(node),
                    "--members", members));
            processes.add(ChildProcess.start("node " + node, "io.leasehold.lease.NodeMain", arguments));
        }
    }

    /// Members must know each other's addresses before they start, so they cannot choose their ports themselves.
    private static List<String> freeAddresses(int count) throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        try {
            while (held.size() < count) {
                held.add(new ServerSocket(0, 1, InetAddress.ofLiteral(HOST)));
            }
            return held.stream().map(socket -> HOST + ":" + socket.getLocalPort()).toList();
        } finally {
            for (ServerSocket socket : held) {
                socket.close();
            }
        }
    }

    /// The processes, by the numbers of their nodes.
    List<ChildProcess> processes() {
        return List.copyOf(processes);
    }

    /// Waits until every node may hold replicas.
    void awaitJoined(WordCountStore.Place place) throws InterruptedException {
        try (Session session = place.connect()) {
            await(session, "all nodes have joined",
                    members -> Optional.of(members).filter(all -> all.stream().allMatch(one -> one.state() == Members.State.ACTIVE)));
        }
    }

    /// Kills the node that leads a group, as a crash would, and returns its process.
    public ChildProcess killLeader(Session session, int group) throws InterruptedException {
        Members.Member leader = await(session, "group " + group + " has a leader", members -> members.stream()
                .filter(member -> member.replicas().stream().anyMatch(one -> one.group() == group && one.leader() == member.node()))
                .findAny());
        ChildProcess process = processes.get(leader.node());
        process.killAndWait();
        return process;
    }

    /// Polls the members until `find` finds something among them.
    private <T> T await(Session session, String what, Function<List<Members.Member>, Optional<T>> find) throws InterruptedException {
        Members members = Leasehold.on(session).members();
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < TIMEOUT.toNanos()) {
            requireMajority();
            try {
                Optional<T> found = find.apply(members.list());
                if (found.isPresent()) {
                    return found.get();
                }
            } catch (NodeUnavailableException _) {
                // The cluster has not formed yet.
            }
            TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL.toNanos());
        }
        throw new IllegalStateException("timed out after " + TIMEOUT.toSeconds() + " s waiting until " + what + ": " + describe());
    }

    /// @throws IllegalStateException if too few nodes run to elect a leader
    void requireMajority() {
        if (2 * processes.stream().filter(ChildProcess::isAlive).count() <= processes.size()) {
            throw new IllegalStateException("no majority of the nodes is left: " + describe());
        }
    }

    private String describe() {
        return processes.stream().map(ChildProcess::describe).collect(Collectors.joining("; "));
    }

    /// Kills the nodes and removes their data. Closing twice is harmless.
    @Override
    public synchronized void close() {
        // All at once, so that none has the time to report the others' deaths.
        processes.forEach(ChildProcess::kill);
        processes.forEach(ChildProcess::killAndWait);
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(directory + " could not be removed: " + e.getMessage(), e);
            }
        }
    }
}
