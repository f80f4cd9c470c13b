package io.leasehold.trials.replicated;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.GroupMoves;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Jvm;
import io.leasehold.trials.Child;
import io.leasehold.trials.disk.Disk;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A cluster of [DurableNodeMain] processes, and its operator's view of it. Only one thread uses it.
final class Nodes implements AutoCloseable {
    /// Only a hang takes this long.
    static final Duration HANG = Duration.ofSeconds(60);
    static final SessionOptions TCP = overTcp(SessionOptions.defaults());
    /// Asking more often takes processor time from a node that starts.
    private static final Duration POLL = Duration.ofMillis(50);
    /// The group of the structures that lie on [#all()].
    static final int GROUP = 1;
    /// A replica that is fewer entries behind has caught up, since writes go on.
    private static final int LAG_MAX = 50;

    private final Path root;
    private final int count;
    private final String classPath;
    private final int slowness;
    private final List<Disk> disks = new ArrayList<>();
    private final Map<Integer, BufferedReader> outputs = new TreeMap<>();
    private @Nullable Path diskLibrary;
    private @Nullable AotCache cache;
    private final Network network;
    private final Map<Integer, Child> children = new TreeMap<>();
    private final List<Leasehold> clients = new ArrayList<>();
    private @Nullable Members members;
    private @Nullable GroupMoves moves;

    /// Starts no process yet.
    ///
    /// @param slowness how many times slower the clock of authorities runs than that of elections
    Nodes(Path root, int count, Mutant mutant, int slowness) throws IOException {
        this.root = root;
        this.count = count;
        classPath = mutant.classPath(root.resolve("mutant"));
        this.slowness = slowness;
        for (int node = 0; node <= count; node++) {
            disks.add(new Disk(root.resolve("disk-" + node)));
        }
        network = new Network(count);
    }

    /// With little scratch memory, because a client clears it each time that it tries to reach a node that is down.
    private static SessionOptions overTcp(SessionOptions usual) {
        return new SessionOptions(DeviceOptions.soft().withLinks(Link.TCP), usual.principal(), usual.spareQueuePairs(), usual.depth(),
                256 << 10, usual.connectTimeout(), usual.requestTimeout(), usual.drift(), usual.clock());
    }

    /// Makes [#disk] take effect, which needs Linux and gcc. No node may have started yet.
    void simulateDisks() throws IOException {
        diskLibrary = Disk.compileLibrary(root);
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

    Disk disk(int node) {
        return disks.get(node);
    }

    Path directory(int node) {
        return disk(node).medium().files().resolve("data");
    }

    /// The directory of a node's replica of the structures' group, or else of the catalogue.
    Path groupDirectory(int node, boolean ofStructures) {
        return directory(node).resolve("groups").resolve(new UUID(1, ofStructures ? GROUP : 0).toString());
    }

    void start(int node) throws IOException {
        Jvm jvm = Jvm.of(DurableNodeMain.class).classPath(classPath).arguments(List.of(node, network.port(node), directory(node),
                root.resolve("node-" + node + ".log"), String.join(",", network.membersOf(node)), slowness));
        Child former = children.put(node, Child.start(cache == null ? jvm : cache.applyTo(jvm),
                diskLibrary == null ? Map.of() : disk(node).environment(diskLibrary)));
        outputs.put(node, new BufferedReader(new InputStreamReader(child(node).output(), StandardCharsets.UTF_8)));
        if (former != null) {
            former.close();
        }
    }

    /// Makes all later starts quicker, by recording which classes node 0 needs to recover, to follow and to lead.
    void cacheClasses() throws IOException, InterruptedException {
        cache = new AotCache(root, classPath);
        child(0).kill();
        restart(List.of(0));
        awaitMembers("node 0 leads again", list -> leader(list) == 0);
        child(0).handle().destroy();
        Await.until(HANG, "node 0 has ended", () -> !child(0).isAlive());
        cache.create();
        restart(List.of(0));
    }

    /// Waits until a node has opened its directory, or returns why it refuses to.
    Optional<String> awaitRefusal(int node) {
        String line = awaitLine(node);
        return line.equals(DurableNodeMain.STARTED) ? Optional.empty() : Optional.of(line.substring(DurableNodeMain.REFUSED.length()));
    }

    /// Starts nodes whose files are not damaged, and waits until they have opened them.
    void restart(List<Integer> some) throws IOException {
        for (int node : some) {
            start(node);
        }
        for (int node : some) {
            awaitRefusal(node).ifPresent(reason -> {
                throw new AssertionError("node " + node + " refuses to start, although nothing has damaged its files: " + reason);
            });
        }
    }

    private String awaitLine(int node) {
        BufferedReader output = Objects.requireNonNull(outputs.get(node));
        FutureTask<Optional<String>> line = new FutureTask<>(() -> Optional.ofNullable(output.readLine()));
        Thread.ofPlatform().daemon().start(line);
        try {
            return Uninterruptibles.getUninterruptibly(line, HANG)
                    .orElseThrow(() -> new AssertionError("node " + node + " has ended without a word"));
        } catch (ExecutionException | TimeoutException e) {
            throw new AssertionError("node " + node + " says nothing: " + child(node).describe(), e);
        }
    }

    /// Signals all nodes before it waits for any, so that no majority outlives the first.
    void killAll() throws InterruptedException {
        children.values().forEach(child -> child.handle().destroyForcibly());
        for (Child child : children.values()) {
            child.kill();
        }
    }

    /// Removes a member, alive or dead, and adds a node with an empty directory in its place.
    void replace(int node) throws IOException {
        members().remove(node);
        wipe(node);
        add(node);
    }

    /// Waits until a member that was removed has stopped, and deletes its directory.
    void wipe(int node) throws IOException {
        awaitMembers("node " + node + " has left and stopped",
                list -> list.stream().noneMatch(member -> member.node() == node) && !child(node).isAlive());
        MoreFiles.deleteRecursively(directory(node), RecursiveDeleteOption.ALLOW_INSECURE);
        disk(node).medium().syncAll();
    }

    /// Starts a node with an empty directory, and admits it.
    void add(int node) throws IOException {
        start(node);
        members().add(node, network.membersOf(node).get(node));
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

    GroupMoves moves() {
        if (moves == null) {
            moves = GroupMoves.of(connect(TCP), HANG, _ -> { });
        }
        return moves;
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

    /// Waits until all nodes are voters of the catalogue, of the structures' group and of any other, and follow their leaders.
    ///
    /// @return the leader of the structures' group
    int awaitWhole() {
        return leader(awaitMembers("all replicas have caught up", list -> list.size() == count && leader(list) >= 0
                && list.stream().allMatch(member -> member.state() == Members.State.ACTIVE && member.replicas().size() > GROUP
                        && member.replicas().size() == list.getFirst().replicas().size()
                        && member.replicas().stream()
                                .allMatch(one -> one.voters().size() == count && one.leader() >= 0 && one.lag() < LAG_MAX))));
    }

    /// Waits until another node than this one leads the structures' group.
    void awaitDeposed(int node) {
        awaitMembers("node " + node + " is deposed", list -> leader(list) >= 0 && leader(list) != node);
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
    String awaitStall(int node) {
        String line = awaitLine(node);
        return line.equals(DurableNodeMain.STARTED) ? awaitLine(node) : line;
    }

    @Override
    public void close() {
        children.values().forEach(Child::close);
        children.values().forEach(child -> child.handle().onExit().join());
        network.close();
        clients.forEach(Leasehold::close);
    }
}
