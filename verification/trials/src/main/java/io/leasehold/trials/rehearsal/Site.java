package io.leasehold.trials.rehearsal;

import com.google.common.base.Stopwatch;
import com.google.common.collect.Lists;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The nodes of a run, and the ways to reach them. Thread-safe.
final class Site implements AutoCloseable {
    /// Only a hang takes this long.
    static final Duration HANG = Duration.ofSeconds(60);

    final Plan.Deployment deployment;
    final Path root;
    final List<Node> nodes = new ArrayList<>();
    final Commands commands;
    final Optional<Credentials> credentials;
    /// The nodes that a command has tried to take out of the cluster.
    final Set<Node> leaving = ConcurrentHashMap.newKeySet();
    private final List<Leasehold> clients = new CopyOnWriteArrayList<>();

    Site(Plan.Deployment deployment, Path root, Consumer<String> diary) throws IOException {
        this.deployment = deployment;
        this.root = root;
        credentials = deployment.isSecured() ? Optional.of(new Credentials(root, deployment.mebibytes())) : Optional.empty();
        commands = new Commands(credentials.map(Credentials::optionsOfCommand).orElse(List.of()), diary);
        for (int number = 0; number < deployment.nodes(); number++) {
            nodes.add(new Node(deployment, credentials, number, root.resolve("node-" + number)));
        }
    }

    List<String> addresses() {
        return Lists.transform(nodes, Node::address);
    }

    int run(Object... words) {
        return commands.run(addresses(), words);
    }

    /// Repeats a command that must succeed on a whole cluster.
    void insist(Object... words) {
        Stopwatch watch = Stopwatch.createStarted();
        while (run(words) != 0) {
            if (watch.elapsed().compareTo(HANG) > 0) {
                throw new AssertionError(List.of(words) + " keeps failing, although no fault lasts");
            }
            Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(1));
        }
    }

    /// A client that closes with the site.
    Leasehold connect(String principal) {
        return connect(principal, addresses());
    }

    Leasehold connect(String principal, List<String> some) {
        Leasehold.Builder builder = Leasehold.builder().nodes(String.join(",", some)).lazy()
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(deployment.link())));
        Leasehold client = credentials.map(files -> builder.tls(files.ofClient(principal))).orElseGet(() -> builder.principal(principal))
                .connect();
        clients.add(client);
        return client;
    }

    /// Starts the nodes that are down, and returns whether there were any.
    boolean startAll(Predicate<Node> isWanted) {
        List<CompletableFuture<Void>> starts = nodes.stream().filter(node -> !node.isStarted() && isWanted.test(node))
                .map(node -> CompletableFuture.runAsync(() -> {
                    try {
                        node.start(addresses());
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }, start -> Thread.ofPlatform().start(start))).toList();
        starts.forEach(CompletableFuture::join);
        return !starts.isEmpty();
    }

    /// Waits until the members of a durable cluster are these, and each group has a leader.
    void awaitMembers(Leasehold observer, Predicate<Node> isMember) {
        AtomicReference<Object> last = new AtomicReference<>("");
        boolean isWhole = Await.holdsWithin(HANG, () -> {
            try {
                List<Members.Member> members = observer.members().list();
                last.set(members);
                if (nodes.stream().filter(isMember).allMatch(node -> members.stream().anyMatch(member -> member.node() == node.number
                        && member.isResponding() && member.state() != Members.State.ADDED
                        && member.replicas().stream().allMatch(replica -> replica.leader() >= 0)))) {
                    return true;
                }
            } catch (LeaseException e) {
                last.set(e);
            }
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(100));
            return false;
        });
        if (!isWhole) {
            throw new AssertionError("the cluster does not recover: " + last);
        }
    }

    /// Lets the users work.
    static void pass(Duration time) {
        Uninterruptibles.sleepUninterruptibly(time);
    }

    static void delete(Path directory) throws IOException {
        if (Files.exists(directory)) {
            MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    static void copy(Path from, Path to) throws IOException {
        delete(to);
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }

    /// Closes a client whose arenas may be unable to flush, since the run has been aborted.
    static void abandon(Leasehold client) {
        try {
            client.close();
        } catch (LeaseException _) {
            // The run has its finding.
        }
    }

    @Override
    public void close() {
        clients.forEach(Site::abandon);
        nodes.parallelStream().forEach(Node::close);
    }
}
