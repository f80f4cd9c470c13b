package io.leasehold.trials.replicated;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.testkit.Await;
import io.leasehold.trials.Child;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A cluster of [DurableNodeMain] processes, and its operator's view of it. Only one thread uses it.
final class Nodes implements AutoCloseable {
    /// Only a hang takes this long.
    static final Duration HANG = Duration.ofSeconds(60);
    static final SessionOptions TCP = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP));
    /// Asking more often takes processor time from a node that starts.
    private static final Duration POLL = Duration.ofMillis(50);
    /// The group of the structures that lie on [#all()].
    private static final int GROUP = 1;
    /// A replica that is fewer entries behind has caught up, since writes go on.
    private static final int LAG_MAX = 50;

    private final Path root;
    private final int count;
    private final String classPath;
    private final int slowness;
    private final Network network;
    private final Map<Integer, Child> children = new TreeMap<>();
    private final List<Leasehold> clients = new ArrayList<>();
    private @Nullable Members members;

    /// Starts no process yet.
    ///
    /// @param slowness how many times slower the clock of authorities runs than that of elections
    Nodes(Path root, int count, Mutant mutant, int slowness) throws IOException {
        this.root = root;
        this.count = count;
        classPath = mutant.classPath(root.resolve("mutant"));
        this.slowness = slowness;
        network = new Network(count);
    }

    /// Starts all nodes, and waits until they have formed a cluster.
    void form() throws IOException {
        for (int node : all()) {
            start(node);
        }
        awaitMembers("the cluster has formed",
                list -> list.size() == count && list.stream().allMatch(member -> member.state() == Members.State.ACTIVE));
    }

    int[] all() {
        return IntStream.range(0, count).toArray();
    }

    Network network() {
        return network;
    }

    Child child(int node) {
        return Objects.requireNonNull(children.get(node));
    }

    private Path directory(int node) {
        return root.resolve("node-" + node);
    }

    void start(int node) throws IOException {
        Child former = children.put(node, Child.start(classPath, DurableNodeMain.class.getName(), node, network.port(node), directory(node),
                root.resolve("node-" + node + ".log"), String.join(",", network.membersOf(node)), slowness));
        if (former != null) {
            former.close();
        }
    }

    /// Deletes the data directory of a node that has ended.
    void erase(int node) throws IOException {
        MoreFiles.deleteRecursively(directory(node), RecursiveDeleteOption.ALLOW_INSECURE);
    }

    /// A client that closes with the cluster.
    Leasehold connect(SessionOptions options) {
        return connect(network.addresses(), options);
    }

    Leasehold connect(List<String> addresses, SessionOptions options) {
        clients.add(Leasehold.builder().nodes(String.join(",", addresses)).options(options).connect());
        return clients.getLast();
    }

    Members members() {
        if (members == null) {
            members = connect(TCP).members();
        }
        return members;
    }

    /// Waits until what the members say of themselves meets a condition.
    ///
    /// @throws AssertionError if it does not in time
    List<Members.Member> awaitMembers(String what, Predicate<List<Members.Member>> condition) {
        AtomicReference<List<Members.Member>> last = new AtomicReference<>(List.of());
        boolean holds = Await.holdsWithin(HANG, () -> {
            LockSupport.parkNanos(POLL.toNanos());
            try {
                last.set(members().list());
                return condition.test(Objects.requireNonNull(last.get()));
            } catch (NodeUnavailableException _) {
                return false;
            }
        });
        if (!holds) {
            throw new AssertionError("waited in vain until " + what + ": " + last + "; "
                    + children.values().stream().map(Child::describe).toList());
        }
        return Objects.requireNonNull(last.get());
    }

    /// Waits until all nodes are voters of the catalogue and of the structures' group, and follow their leaders.
    ///
    /// @return the leader of the structures' group
    int awaitWhole() {
        return leader(awaitMembers("all replicas have caught up", list -> list.size() == count && leader(list) >= 0
                && list.stream().allMatch(member -> member.state() == Members.State.ACTIVE && member.replicas().size() == GROUP + 1
                        && member.replicas().stream()
                                .allMatch(one -> one.voters().size() == count && one.leader() >= 0 && one.lag() < LAG_MAX))));
    }

    /// Whom a node takes for the leader of the structures' group: -1 if it knows of none, and empty if it does not say.
    static Optional<Integer> leaderAt(List<Members.Member> list, int node) {
        return list.stream().filter(member -> member.node() == node).flatMap(member -> member.replicas().stream())
                .filter(replica -> replica.group() == GROUP).map(Members.Replica::leader).findAny();
    }

    /// The node that leads the structures' group in the latest term; -1 if none does.
    static int leader(List<Members.Member> list) {
        return list.stream().flatMap(member -> member.replicas().stream()
                        .filter(replica -> replica.group() == GROUP && replica.leader() == member.node()))
                .max(Comparator.comparingLong(Members.Replica::term)).map(Members.Replica::leader).orElse(-1);
    }

    /// Waits until the policy of a node has stopped at a request of [DurableNodeMain#STALLER], and returns the name of its thread.
    String awaitStall(int node) throws IOException {
        return String.valueOf(new BufferedReader(new InputStreamReader(child(node).output(), StandardCharsets.UTF_8)).readLine());
    }

    /// The snapshots in the data directories now.
    List<Path> snapshots() {
        try (Stream<Path> files = Files.walk(root)) {
            return files.filter(file -> String.valueOf(file.getFileName()).matches("snapshot\\.\\d+_\\d+")).toList();
        } catch (IOException | UncheckedIOException _) {
            // A node has deleted a file during the walk.
            return List.of();
        }
    }

    @Override
    public void close() {
        children.values().forEach(Child::close);
        children.values().forEach(child -> child.handle().onExit().join());
        network.close();
        clients.forEach(Leasehold::close);
    }
}
