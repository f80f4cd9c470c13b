package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasehold.lease.DurableNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeSettings;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.structures.internal.client.cluster.ClusterClient;
import io.leasehold.structures.internal.retry.SystemSources;
import io.leasehold.structures.internal.retry.TimeLimit;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Durable nodes in this process, which a test stops and starts again.
public final class TestCluster implements AutoCloseable {
    public static final Duration LONG = Duration.ofSeconds(60);

    private final Path root;
    private final NodeOptions options;
    private final IntFunction<NodeSettings> settings;
    private final List<String> addresses = new ArrayList<>();
    private final Map<Integer, DurableNode> nodes = new ConcurrentHashMap<>();
    private final List<Leasehold> clients = new ArrayList<>();

    /// Starts nodes of 64 MiB.
    public TestCluster(Path root, int count) {
        this(root, count, NodeOptions.ofMemory(64 << 20));
    }

    public TestCluster(Path root, int count, NodeOptions options) {
        this(root, count, options, _ -> NodeSettings.DEFAULTS);
    }

    TestCluster(Path root, int count, NodeOptions options, IntFunction<NodeSettings> settings) {
        this.settings = settings;
        this.root = root;
        this.options = options;
        IntStream.range(0, count).forEach(_ -> reserve());
        IntStream.range(0, count).parallel().forEach(this::start);
    }

    /// Chooses the address of the next node, which is then among the members that nodes are started with.
    public String reserve() {
        addresses.add("127.0.0.1:" + Ports.unused());
        return addresses.getLast();
    }

    public List<String> addresses() {
        return addresses;
    }

    public Path directory(int node) {
        return root.resolve("node-" + node);
    }

    public NodeOptions options(int node) {
        int port = Integer.parseInt(addresses.get(node).substring("127.0.0.1:".length()));
        return options.withNode(node).withDevice(options.device().withAddress("127.0.0.1", port));
    }

    public DurableNode start(int node) {
        return start(node, addresses, InstantSource.system());
    }

    /// Starts a node with its own list of members and its own wall clock.
    DurableNode start(int node, List<String> members, InstantSource wallClock) {
        DurableNode started = ReplicationNode.start(options(node), settings.apply(node), directory(node), List.copyOf(members), wallClock,
                new SecureRandom());
        nodes.put(node, started);
        return started;
    }

    public DurableNode node(int node) {
        return nodes.get(node);
    }

    public void stop(int node) {
        nodes.remove(node).close();
    }

    public void restartAll() {
        restartAll(_ -> { });
    }

    /// Restarts all nodes, and copies their directories while they are down.
    void backUp() {
        restartAll(node -> copy(directory(node), root.resolve("backup-" + node)));
    }

    /// Restarts all nodes from those copies.
    void restore() {
        restartAll(node -> copy(root.resolve("backup-" + node), directory(node)));
    }

    /// Starts a node that is down from its copy.
    void restore(int node) {
        copy(root.resolve("backup-" + node), directory(node));
        start(node);
    }

    private void restartAll(IntConsumer meanwhile) {
        List<Integer> all = List.copyOf(nodes.keySet());
        all.forEach(this::stop);
        all.forEach(meanwhile::accept);
        all.parallelStream().forEach(this::start);
    }

    static void copy(Path from, Path to) {
        try (Stream<Path> files = Files.walk(from)) {
            if (Files.exists(to)) {
                MoreFiles.deleteRecursively(to, RecursiveDeleteOption.ALLOW_INSECURE);
            }
            Files.createDirectories(to.getParent());
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public Leasehold connect() {
        return connect(SessionOptions.defaults());
    }

    public Leasehold connect(SessionOptions session) {
        clients.add(Leasehold.builder().nodes(String.join(",", addresses)).options(session).connect());
        return clients.getLast();
    }

    /// A client that speaks the protocol without a handle.
    public static ClusterClient raw(Session session) {
        return ClusterClient.of(session, TimeLimit.fixed(LONG), SystemSources.PACING);
    }

    /// The replicas of a group at the members that respond, by node.
    public static Map<Integer, Members.Replica> replicas(Leasehold client, int group) {
        Map<Integer, Members.Replica> found = new TreeMap<>();
        client.members().list().forEach(member -> member.replicas().stream().filter(replica -> replica.group() == group)
                .forEach(replica -> found.put(member.node(), replica)));
        return found;
    }

    /// Waits until a node takes itself for the leader of a group.
    public static int leader(Leasehold client, int group) {
        AtomicInteger leader = new AtomicInteger(-1);
        Await.until(LONG, "a leader of group " + group, () -> {
            replicas(client, group).forEach((node, replica) -> leader.set(replica.leader() == node ? node : leader.get()));
            return leader.get() >= 0;
        });
        return leader.get();
    }

    /// Waits until exactly these nodes are the voters of a group, and have applied the same entries.
    public static void awaitInSync(Leasehold client, int group, Integer... voters) {
        boolean isInSync = Await.holdsWithin(LONG, () -> {
            Map<Integer, Members.Replica> found = replicas(client, group);
            return Stream.of(voters).map(found::get).allMatch(one -> one != null && one.lag() == 0 && one.voters().equals(List.of(voters)));
        });
        assertThat(isInSync).as(() -> "group " + group + " is in sync on " + List.of(voters) + ": " + client.members().list()).isTrue();
    }

    @Override
    public void close() {
        clients.forEach(Leasehold::close);
        List.copyOf(nodes.keySet()).parallelStream().forEach(this::stop);
    }
}
