package io.leasehold.structures;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NameEntry;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeSettings;
import io.leasehold.lease.SessionOptions;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.testsupport.Ports;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Unreplicated nodes in this JVM that come and go, and their clients.
final class ChangingCluster implements AutoCloseable {
    final Map<Integer, MemoryNode> nodes = new TreeMap<>();
    final List<String> progress = new CopyOnWriteArrayList<>();
    private final List<Leasehold> clients = new CopyOnWriteArrayList<>();
    final Map<Integer, Integer> ports = new HashMap<>();
    /// The addresses that nodes advertise from their next start on.
    final Map<Integer, Relay> advertised = new HashMap<>();
    private final List<Relay> relays = new CopyOnWriteArrayList<>();
    NodeOptions options = NodeOptions.ofMemory(32 << 20);
    SessionOptions sessions = SessionOptions.defaults();

    /// Starts nodes, each at the port that its number had before.
    void start(int... numbers) {
        for (int number : numbers) {
            DeviceOptions device = DeviceOptions.soft().withAddress("127.0.0.1", ports.getOrDefault(number, 0));
            NodeSettings settings = advertised.containsKey(number)
                    ? NodeSettings.builder().advertise(advertised.get(number).address()).build() : NodeSettings.DEFAULTS;
            nodes.put(number, MemoryNode.start(options.withNode(number).withDevice(device), settings));
            ports.put(number, nodes.get(number).address().port());
        }
    }

    void stop(int number) {
        nodes.remove(number).close();
    }

    /// Forwards a new port to that of a node, which need not run yet.
    Relay relay(int number) throws IOException {
        relays.add(new Relay(ports.computeIfAbsent(number, _ -> Ports.unused())));
        return relays.getLast();
    }

    String list(int... numbers) {
        return IntStream.of(numbers).mapToObj(number -> "127.0.0.1:" + ports.get(number)).collect(Collectors.joining(","));
    }

    Leasehold client(int... numbers) {
        return client(list(numbers));
    }

    Leasehold client(String list) {
        Leasehold client = Leasehold.builder().nodes(list).options(sessions).connect();
        clients.add(client);
        return client;
    }

    Partitions operator(int... numbers) {
        return operator(list(numbers));
    }

    Partitions operator(String list) {
        return Partitions.of(client(list), progress::add);
    }

    /// How many partitions each running node has, strays included.
    List<Long> partitions() {
        return nodes.keySet().stream().map(node -> client(node).session().names().stream().map(NameEntry::name)
                .filter(name -> ReservedNames.ownerOf(name).isPresent() && ReservedNames.idOf(name) != 0).count()).toList();
    }

    @Override
    public void close() {
        clients.forEach(Leasehold::close);
        nodes.values().forEach(MemoryNode::close);
        relays.forEach(Relay::close);
    }
}
