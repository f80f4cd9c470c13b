package io.leasehold.benchmarks.subject;

import com.google.common.collect.Streams;
import com.google.common.io.Files;
import io.leasehold.benchmarks.process.Build;
import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.Poll;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.Quorum;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.testsupport.internal.ProcessMeter;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// Three durable nodes for one replicated map, each a process as `bin/leasehold node` starts it. Members may be started concurrently.
public final class LeaseholdQuorum implements Quorum {
    private static final int MEBIBYTES_MIN = 128;
    private static final int ENTRY_OVERHEAD_BYTES = 128;
    /// Replicas may fill half of a node, and an unreplicated map of the same size needs room too.
    private static final int MEMORY_PER_DATA = 4;

    private final long mebibytes;
    private final TestCluster cluster;
    private volatile List<String> arguments = List.of();
    private volatile List<String> javaOptions = List.of();

    /// Sizes the nodes for so many entries, and starts none yet.
    public LeaseholdQuorum(Host host, long entries, int valueBytes) {
        mebibytes = MEBIBYTES_MIN + ((MEMORY_PER_DATA * entries * (valueBytes + ENTRY_OVERHEAD_BYTES)) >> 20);
        cluster = TestCluster.durable(host.directory(), MEMBERS).memory(mebibytes << 20).logsIn(host.directory())
                .inProcesses(_ -> Build.OWN.nodeWithObjectTypes().options(javaOptions).arguments(arguments));
    }

    @Override
    public void start(int member) throws IOException {
        cluster.stop(member);
        // A large directory may take longer to open than the rig would wait.
        if (cluster.node(member).launch().output().readLine() == null) {
            throw new IOException(cluster.node(member).toString());
        }
    }

    /// Stops all members by SIGTERM, and waits until they are gone.
    public void stopAll() {
        cluster.stop(cluster.all());
    }

    /// Has the members that start from now on apply the operations of objects on so many threads.
    public void applyOn(int threads) {
        javaOptions = List.of("-Dleasehold.objects.threads=" + threads);
    }

    /// Lets a [ProcessMeter] attach to the members that start from now on.
    public void allowMeter() {
        javaOptions = List.of(ProcessMeter.OPTION);
    }

    /// Gives further arguments to the members that start from now on.
    public void startWith(String... more) {
        arguments = List.of(more);
    }

    public String addresses() {
        return cluster.list();
    }

    public Connector replicated(Link link) {
        return new DefaultsConnector(cluster.list(), link, null, true, MEMBERS);
    }

    /// A map on the first node alone, as a leader's copy is. A client of all nodes would spread it, which slows reads on few cores.
    public Connector unreplicated(Link link) {
        return new DefaultsConnector(cluster.list(0), link, null, true, 0);
    }

    /// Waits until all nodes have joined, since a map with three replicas is refused before.
    public void awaitMembers() throws IOException {
        try (Leasehold client = Leasehold.connect(cluster.list())) {
            Poll.until("all nodes have joined",
                    () -> client.members().list().stream().filter(member -> member.state() == Members.State.ACTIVE).count() == MEMBERS);
        }
    }

    /// The leader is that of the map's group, so a client must have opened the map.
    @Override
    public int awaitLeader() throws IOException {
        AtomicInteger leader = new AtomicInteger();
        try (Leasehold client = Leasehold.connect(cluster.list())) {
            Poll.until("all replicas have caught up with one leader", () -> {
                List<Members.Replica> replicas = client.members().list().stream().flatMap(member -> member.replicas().stream())
                        .filter(replica -> replica.group() != 0).toList();
                leader.set(replicas.isEmpty() ? -1 : replicas.getFirst().leader());
                return replicas.size() == MEMBERS && leader.get() >= 0
                        && replicas.stream().allMatch(replica -> replica.leader() == leader.get() && replica.lag() == 0);
            });
        }
        return leader.get();
    }

    @Override
    public long pid(int member) {
        return cluster.node(member).child().process().pid();
    }

    /// The length of all files in the largest data directory. A file that is deleted meanwhile counts as empty.
    public long diskBytes() {
        return cluster.nodes().stream().mapToLong(node -> Streams.stream(Files.fileTraverser().breadthFirst(node.directory().toFile()))
                .filter(File::isFile).mapToLong(File::length).sum()).max().orElseThrow();
    }

    @Override
    public String settings() {
        return MEMBERS + " durable nodes of " + mebibytes + " MiB, provider soft, " + (arguments.isEmpty() ? "default options" : arguments)
                + " (TCP between the nodes)";
    }

    @Override
    public void close() {
        cluster.stop(cluster.all());
    }
}
