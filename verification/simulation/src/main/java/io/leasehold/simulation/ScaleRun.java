package io.leasehold.simulation;

import io.leasehold.lease.Cluster;
import io.leasehold.lease.ClusterMember;
import io.leasehold.lease.Placement;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.simulation.Fleet.Node;
import io.leasehold.simulation.Fleet.User;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.testkit.simulation.Simulation;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// `bin/leasehold simulate --nodes N`: counts what a large cluster costs while its clients hold memory everywhere, and while they idle.
final class ScaleRun {
    /// Two nodes are killed, and one joins under the next number.
    static final int NODES_MIN = 4;
    static final int NODES_MAX = 1023;
    static final int CLIENTS_MAX = 256;
    /// Of nodes times clients. Each session takes the simulator about 2 MiB, on the Java heap and off it.
    static final int SESSIONS_MAX = 4096;

    private static final long STEPS_MAX = 2_000_000_000;
    private static final int HASHED_KEYS = 10_000;
    private static final int ENTRIES_PER_NODE = 10;
    private static final int NAMES = 20;
    private static final long BYTES = 64;
    private static final Duration HOLDING_WINDOW = Duration.ofSeconds(1);
    /// A map's janitor has reached its longest interval by then, and the window spans one such interval.
    private static final Duration SETTLING = Duration.ofSeconds(32);
    private static final Duration IDLE_WINDOW = Duration.ofSeconds(32);

    private final Fleet fleet;
    private final SplittableRandom random;
    private final PrintStream out;

    private ScaleRun(Fleet fleet, SplittableRandom random, PrintStream out) {
        this.fleet = fleet;
        this.random = random;
        this.out = out;
    }

    /// The options for a JVM that runs so many sessions, which takes long enough for the optimising compiler to pay.
    static List<String> jvmOptions(int sessions) {
        return List.of("-Xms" + (256 + sessions) + "m", "-Xmx" + (1024 + 2 * sessions) + "m", "-XX:TieredStopAtLevel=4");
    }

    /// Prints the counts.
    ///
    /// @throws AssertionError if the cluster has failed a client
    static void run(int nodes, int clients, long seed, PrintStream out) {
        Simulation simulation = new Simulation(seed, STEPS_MAX);
        out.printf(Locale.ROOT, "%d nodes, %d clients, seed %d%n", nodes, clients, seed);
        simulation.run(() -> {
            SplittableRandom random = new SplittableRandom(seed);
            // A session that is resumed may overlap with the one that it replaces.
            Fleet fleet = new Fleet(simulation, random, 2 * clients + 1);
            new ScaleRun(fleet, random, out).play(nodes, clients);
            fleet.end();
        });
    }

    private void play(int nodes, int clients) {
        fleet.addNodes(nodes);
        countDefaultSession();
        IntStream.range(0, clients).forEach(_ -> fleet.addClient());
        countCatalogue();
        long entries = (long) ENTRIES_PER_NODE * nodes;
        List<RemoteHashMap<Long, Long>> maps = fleet.eachClient(client -> fill(client, entries));
        holdEverywhere();
        fleet.pass(SETTLING);
        out.println("Idle, with one map open");
        print("nodes with a part of the map", fleet.nodes.stream().filter(node -> node.node().report().memory().heapBytes() > 0).count());
        countCosts(IDLE_WINDOW);
        long found = fleet.clients.getFirst().host().call(
                () -> LongStream.range(0, entries).filter(key -> maps.getFirst().getOrDefault(key, -1L) == key).count());
        require(found == entries, "after idling, the map has " + found + " of " + entries + " entries");
        join();
        kill();
    }

    private void countDefaultSession() {
        out.println("One session with the default options");
        Node node = fleet.nodes.getFirst();
        long queuePairs = node.host().queuePairs();
        long bytes = node.host().device().registeredBytes();
        Host client = fleet.host("default client", 1);
        client.call(() -> {
            try (Session session = Session.connect(client.device(), node.node().address(), SessionOptions.defaults())) {
                fleet.pass(HOLDING_WINDOW);
                print("queue pairs at the client", client.queuePairs());
                print("queue pairs at the node", node.host().queuePairs() - queuePairs);
                print("locked KiB at the client", client.device().registeredBytes() >> 10);
                print("locked KiB at the node", (node.host().device().registeredBytes() - bytes) >> 10);
                return session;
            }
        });
    }

    /// The least count of several is the one without a heartbeat.
    private void countCatalogue() {
        out.println("Round trips to the catalogue on node 0");
        User client = fleet.clients.getFirst();
        Session session = client.session();
        for (String operation : List.of("create", "open", "free")) {
            print("to " + operation + " a name", client.host().call(() -> IntStream.range(0, NAMES).mapToLong(i -> {
                long before = session.on(0).roundTrips();
                if (operation.equals("free")) {
                    session.freeNamed("name " + i);
                } else {
                    session.openOrCreate("name " + i, BYTES, Placement.on(1));
                }
                return session.on(0).roundTrips() - before;
            }).min().orElseThrow()));
        }
    }

    /// Small subtables spread few entries over many nodes.
    private RemoteHashMap<Long, Long> fill(User client, long entries) {
        RemoteHashMap<Long, Long> map = Leasehold.on(client.session()).map("map", Codec.LONG, Codec.LONG).unpartitioned()
                .options(MapOptions.defaults().withGroupsPerSubtable(2).withMaxDepth(12).withLocationCacheEntries(64)).open();
        for (long key = fleet.clients.indexOf(client); key < entries; key += fleet.clients.size()) {
            map.put(key, key);
        }
        return map;
    }

    private void holdEverywhere() {
        List<List<RemoteAddress>> held = fleet.eachClient(
                client -> fleet.nodes.stream().map(_ -> client.session().allocate(BYTES)).toList());
        out.println("Idle, with session memory on every node");
        print("nodes that each client has reached in turn", held.stream()
                .mapToLong(addresses -> addresses.stream().map(RemoteAddress::node).distinct().count()).min().orElseThrow());
        // By then the map's handles have given up their leases, and sessions that held nothing would have ended.
        fleet.pass(Cluster.IDLE_TIMEOUT.plusSeconds(3));
        countCosts(HOLDING_WINDOW);
        fleet.eachClient(client -> {
            held.get(fleet.clients.indexOf(client)).forEach(client.session()::free);
            return client;
        });
    }

    private void countCosts(Duration window) {
        List<Host> clients = fleet.clients.stream().map(User::host).toList();
        List<Host> nodes = fleet.nodes.stream().map(Node::host).toList();
        long begun = sessionsBegun();
        List<Rate> rates = List.of(new Rate("heartbeats and other doorbells/s, all clients", clients, host -> host.process().doorbells()),
                new Rate("registry requests/s, all clients", clients, host -> host.registry().requests()),
                new Rate("registry bytes/s, all clients", clients, host -> host.registry().bytes()),
                new Rate("registry requests/s, all nodes", nodes, host -> host.registry().requests()),
                new Rate("registry bytes/s, all nodes", nodes, host -> host.registry().bytes()));
        long[] before = rates.stream().mapToLong(Rate::total).toArray();
        fleet.pass(window);
        for (int i = 0; i < before.length; i++) {
            print(rates.get(i).name, Math.round((double) (rates.get(i).total() - before[i]) / window.toSeconds()));
        }
        print("sessions, all nodes", fleet.nodes.stream().mapToLong(node -> node.node().report().inUse().sessions()).sum());
        print("sessions begun meanwhile", sessionsBegun() - begun);
        print("queue pairs, all clients", sum(clients, Host::queuePairs));
        print("queue pairs, all nodes", sum(nodes, Host::queuePairs));
        print("locked KiB, all clients", sum(clients, host -> host.device().registeredBytes()) >> 10);
        print("locked KiB besides their memory, all nodes", (sum(nodes, host -> host.device().registeredBytes())
                - fleet.nodes.stream().mapToLong(node -> node.node().memoryBytes()).sum()) >> 10);
        print("threads, all clients", sum(clients, host -> host.process().threads()));
        print("threads, all nodes", sum(nodes, host -> host.process().threads()));
    }

    private record Rate(String name, List<Host> hosts, ToLongFunction<Host> counter) {
        long total() {
            return sum(hosts, counter);
        }
    }

    private static long sum(List<Host> hosts, ToLongFunction<Host> counter) {
        return hosts.stream().mapToLong(counter).sum();
    }

    private long sessionsBegun() {
        return fleet.nodes.stream().mapToLong(node -> node.node().report().activity().sessionsBegun()).sum();
    }

    private void join() {
        out.println("Placement of " + HASHED_KEYS + " hashed keys");
        int joiner = fleet.nodes.size();
        List<String> keys = random.longs(HASHED_KEYS).mapToObj(Long::toString).toList();
        int[] before = place(keys);
        int[] loads = new int[joiner];
        IntStream.of(before).forEach(node -> loads[node]++);
        double mean = (double) HASHED_KEYS / joiner;
        double variance = IntStream.of(loads).mapToDouble(load -> Math.pow(load - mean, 2)).average().orElseThrow();
        print("fewest on a node", IntStream.of(loads).min().orElseThrow());
        print("most on a node", IntStream.of(loads).max().orElseThrow());
        print("standard deviation, % of the mean", Math.round(100 * Math.sqrt(variance) / mean));
        print("the same for uniformly random placement", Math.round(100 * Math.sqrt((joiner - 1.0) / HASHED_KEYS)));
        fleet.addNodes(1);
        Duration seen = fleet.await("all clients know the new node",
                () -> fleet.clients.stream().allMatch(client -> client.cluster().members().size() > joiner));
        int[] after = place(keys);
        int[] moved = IntStream.range(0, HASHED_KEYS).filter(key -> before[key] != after[key]).map(key -> after[key]).toArray();
        require(IntStream.of(moved).allMatch(node -> node == joiner), "a join has moved keys between the other nodes");
        print("keys that move when a node joins", moved.length);
        out.println("Milliseconds until all clients");
        print("know a node that has joined", seen.toMillis());
    }

    private int[] place(List<String> keys) {
        Session session = fleet.clients.getFirst().session();
        return keys.stream().mapToInt(key -> session.nodes(Placement.hashedBy(key)).getFirst()).toArray();
    }

    /// The node that has made the most registry requests is the summariser, if the cluster has one.
    private void kill() {
        List<Node> byRequests = fleet.nodes.stream().sorted(Comparator.comparingLong(node -> node.host().registry().requests())).toList();
        print("suspect a dead node", untilSuspected(byRequests.get(random.nextInt(byRequests.size() - 1))).toMillis());
        print("suspect a dead summariser", untilSuspected(byRequests.getLast()).toMillis());
        fleet.pass(Duration.ofSeconds(2));
        for (User client : fleet.clients) {
            List<ClusterMember> suspects = client.cluster().members().stream().filter(ClusterMember::isSuspect).toList();
            require(suspects.size() == 2, "two nodes are dead, but a client suspects " + suspects);
        }
    }

    private Duration untilSuspected(Node victim) {
        victim.host().kill();
        int number = victim.node().number();
        return fleet.await("all clients suspect node " + number,
                () -> fleet.clients.stream().allMatch(client -> client.cluster().member(number).isSuspect()));
    }

    private void print(String what, long count) {
        out.printf(Locale.ROOT, "  %-48s %,12d%n", what, count);
    }

    private static void require(boolean condition, String otherwise) {
        if (!condition) {
            throw new AssertionError(otherwise);
        }
    }
}
