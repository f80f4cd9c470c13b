package io.leasehold.examples;

import io.leasehold.lease.Cluster;
import io.leasehold.lease.ClusterMember;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// What the processes of a [WordCount] share: three structures in the memory of a node, or of those of a cluster, opened by name.
///
/// @param session this process at the node or nodes
/// @param chunks what is to be counted
/// @param tallies how often each word was counted
/// @param counters which consumer counted a chunk, by the chunk's number
record WordCountStore(Session session, RemoteQueue<Chunk> chunks, RemoteHashMap<String, Tally> tallies,
        RemoteHashMap<Integer, Integer> counters) implements AutoCloseable {
    /// How long a consumer may take over its chunks before somebody else gets them. Short, for a demonstration: a consumer that is
    /// merely slow has its work done twice then, which is harmless here.
    static final Duration VISIBILITY = Duration.ofSeconds(5);
    /// The Raft group of the tallies in a new durable cluster: group 0 is the catalogue, and [#create] makes the tallies first.
    static final int TALLIES_GROUP = 1;
    /// Producers wait when the queue holds so many chunks.
    private static final int QUEUED_MAX = 256;

    /// Before the address of a cluster.
    private static final String CLUSTER = "cluster:";

    /// Where the structures are, as one process of this program tells it to another.
    ///
    /// @param address of the node; or of all nodes of a cluster, by number, as [#clusterAddress] says
    /// @param device to connect through; empty for one like the node's
    /// @param run ends the names of the structures, so that each run has its own; empty for no such end
    /// @param patience how long the node may take to answer
    record Place(String address, String device, String run, Duration patience) {
        private static final int ARGUMENTS = 4;

        /// Reads what [#arguments()] wrote.
        static Place of(String[] arguments, int from) {
            if (arguments.length < from + ARGUMENTS) {
                throw new IllegalArgumentException("--produce and --consume are for processes that this program starts");
            }
            return new Place(arguments[from], arguments[from + 1], arguments[from + 2], Duration.parse(arguments[from + 3]));
        }

        List<String> arguments() {
            return List.of(address, device, run, patience.toString());
        }

        private String name(String structure) {
            return "wordcount." + structure + (run.isEmpty() ? "" : "." + run);
        }

        Session connect() {
            boolean isCluster = address.startsWith(CLUSTER);
            String provider = device.isEmpty() ? "soft" : DeviceOptions.parse(device).provider();
            List<EndpointAddress> nodes = Stream.of((isCluster ? address.substring(CLUSTER.length()) : address).split(","))
                    .map(node -> EndpointAddress.parse(node, provider)).toList();
            DeviceOptions own = DeviceOptions.parse(device.isEmpty() ? nodes.getFirst().provider() : device);
            SessionOptions options = SessionOptions.defaults().withDevice(own).withTimeouts(patience, patience);
            return isCluster ? Session.connect(Cluster.of(nodes), options) : Session.connect(nodes.getFirst(), options);
        }
    }

    /// The address of a cluster, for a [Place]: of its nodes from number 0 on, up to the first number that is missing.
    static String clusterAddress(List<ClusterMember> members) {
        List<String> nodes = new ArrayList<>();
        for (ClusterMember member : members) {
            if (member.number() == nodes.size()) {
                nodes.add(member.address().toString());
            }
        }
        return clusterAddressOf(nodes);
    }

    /// The same for the addresses of the nodes 0, 1 and so on.
    static String clusterAddressOf(List<String> nodes) {
        return CLUSTER + String.join(",", nodes);
    }

    /// Creates the structures with replicas on durable nodes. [#open] then finds them by their names, like any others.
    static void create(Place place, int replicas) {
        try (Session session = place.connect(); Leasehold client = Leasehold.on(session)) {
            client.map(place.name("tallies"), Codec.UTF_8, Tally.CODEC).timeout(place.patience()).replicas(replicas).open();
            client.map(place.name("counters"), Codec.INT, Codec.INT).timeout(place.patience()).replicas(replicas).open();
            client.queue(place.name("chunks"), Chunk.CODEC).options(queueOptions(place)).replicas(replicas).open();
        }
    }

    private static QueueOptions queueOptions(Place place) {
        return QueueOptions.bounded(QUEUED_MAX).acknowledged(VISIBILITY).withTimeout(place.patience());
    }

    /// Connects to the node or nodes.
    static WordCountStore open(Place place) {
        MapOptions map = MapOptions.defaults().withTimeout(place.patience());
        Session session = place.connect();
        return new WordCountStore(session,
                RemoteQueue.open(session, place.name("chunks"), Chunk.CODEC, queueOptions(place)),
                RemoteHashMap.open(session, place.name("tallies"), Codec.UTF_8, Tally.CODEC, map),
                RemoteHashMap.open(session, place.name("counters"), Codec.INT, Codec.INT, map));
    }

    /// Gives the memory back; nobody has the structures open any more.
    static void destroy(Place place) {
        try (Session session = place.connect()) {
            RemoteQueue.destroy(session, place.name("chunks"));
            RemoteHashMap.destroy(session, place.name("tallies"));
            RemoteHashMap.destroy(session, place.name("counters"));
        }
    }

    @Override
    public void close() {
        counters.close();
        tallies.close();
        chunks.close();
        session.close();
    }
}
