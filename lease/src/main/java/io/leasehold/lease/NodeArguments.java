package io.leasehold.lease;

import io.leasehold.lease.internal.settings.NodeFlag;
import io.leasehold.lease.internal.settings.StateFile;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.text.ByteSize;
import io.leasehold.rdma.text.HostPort;
import io.leasehold.rdma.text.TimeSpan;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The command line of [NodeMain].
///
/// @param conf a `memcached.conf` or a `cluster.conf`, or `null` for a node that is found by its address only
/// @param memoryBytes memory to own
/// @param device the device to serve the memory by, and where it listens
/// @param cluster the cluster's id
/// @param node the node's number
/// @param untilStdinCloses whether the node ends with its standard input
/// @param data the data directory of a durable node
/// @param members the addresses of the cluster's nodes, by their numbers
/// @param given the options that the command line sets
/// @param setup the other options
record NodeArguments(@Nullable Path conf, long memoryBytes, DeviceOptions device, String cluster, int node,
        boolean untilStdinCloses, @Nullable Path data, List<String> members, Set<String> given, NodeSetup setup) {
    static final String USAGE = NodeFlag.usage();

    private static final int MEBIBYTES_MAX = 1 << 18;
    private static final int PORT_MAX = 65_535;
    private static final int NODE_MAX = 1023;

    /// Reads a command line.
    ///
    /// @throws IllegalArgumentException naming the argument that is wrong, in one sentence
    static NodeArguments parse(List<String> arguments) {
        Path conf = null;
        long memoryBytes = 0;
        DeviceOptions device = DeviceOptions.soft();
        HostPort address = HostPort.parse(device.host());
        int port = 0;
        String cluster = "leasehold";
        int node = 0;
        boolean untilStdinCloses = false;
        Path data = null;
        List<String> members = List.of();
        Set<String> given = new HashSet<>();
        Map<NodeFlag, String> others = new EnumMap<>(NodeFlag.class);
        Iterator<String> rest = NodeFlag.expand(arguments, NodeArguments::checkAlone).iterator();
        while (rest.hasNext()) {
            String option = rest.next();
            given.add(option);
            switch (option) {
                case "--conf" -> conf = Path.of(value(option, rest));
                case "--memory" -> memoryBytes = (long) ByteSize.parseMebibytes(option, value(option, rest), 1, 1, MEBIBYTES_MAX) << 20;
                case "--device" -> device = device(option, value(option, rest));
                case "--host" -> address = HostPort.parse(value(option, rest));
                case "--port" -> port = number(option, value(option, rest), PORT_MAX);
                case "--cluster" -> cluster = value(option, rest);
                case "--node" -> node = nodeNumber(value(option, rest));
                case "--data" -> data = Path.of(value(option, rest));
                case "--members" -> members = members(value(option, rest));
                case "--until-stdin-closes" -> untilStdinCloses = true;
                default -> others.put(NodeFlag.of(option)
                        .orElseThrow(() -> new IllegalArgumentException("unknown argument '" + option + "'")), value(option, rest));
            }
        }
        if (memoryBytes == 0) {
            throw new IllegalArgumentException("--memory is missing; say how much memory the node owns, as --memory 2g");
        }
        if (given.contains("--port")) {
            address = address.withPort(port);
        }
        NodeSetup setup = new NodeSetup(others);
        setup.check(memoryBytes);
        NodeOptions _ = setup.limited(NodeOptions.ofMemory(memoryBytes));
        return new NodeArguments(conf, memoryBytes, device.withAddress(address.host(), address.port().orElse(0)), cluster, node,
                untilStdinCloses, data, members, Set.copyOf(given), setup).amongMembers();
    }

    /// Checks the form of a value, which does not depend on other options.
    private static void checkAlone(NodeFlag flag, String value) {
        Object _ = switch (flag) {
            case MEMORY -> ByteSize.parseMebibytes(flag.option(), value, 1, 1, MEBIBYTES_MAX);
            case DEVICE -> device(flag.option(), value);
            case HOST, ADVERTISE -> HostPort.parse(value);
            case PORT -> number(flag.option(), value, PORT_MAX);
            case NODE -> nodeNumber(value);
            case MEMBERS -> members(value);
            case MAX_SESSIONS, MAX_LEASES, MAX_LEASES_PER_SESSION -> NodeSetup.count(value);
            case MAX_TERM, SESSION_TERM -> TimeSpan.parse(value);
            case MAPPED_READS, EPHEMERAL_STATE -> NodeSetup.isOn(value);
            case THREADS -> NodeSetup.threads(value);
            case ELECTION_TIMEOUT -> NodeSetup.electionTimeout(value);
            case POOLS -> NodeSetup.withPools(value);
            case HTTP -> new NodeSetup(Map.of(flag, value)).http();
            case SETTINGS, CONF, CLUSTER, DATA, STATE_DIR, TLS_CERT, TLS_KEY, TLS_CA, TOKENS, POLICY, UNTIL_STDIN_CLOSES -> value;
        };
    }

    private static List<String> members(String list) {
        return Cluster.parse(list).members().stream()
                .map(member -> new HostPort(member.address().host(), OptionalInt.of(member.address().port())).text()).toList();
    }

    /// These arguments with the node's own address from `--members`, as far as the command line does not set one.
    private NodeArguments amongMembers() {
        if (members.isEmpty()) {
            return this;
        }
        if (data == null && conf != null) {
            throw new IllegalArgumentException("--members and --conf both say which nodes the cluster has; leave one out");
        }
        if (!given.contains("--node") || node >= members.size()) {
            throw new IllegalArgumentException("--members needs --node, this node's position in the list: 0 to " + (members.size() - 1));
        }
        HostPort own = HostPort.parse(members.get(node));
        DeviceOptions listening = device.withAddress(given.contains("--host") ? device.host() : own.host(),
                device.port() != 0 ? device.port() : own.port().orElseThrow());
        return new NodeArguments(conf, memoryBytes, listening, cluster, node, untilStdinCloses, data, members, given, setup);
    }

    /// These arguments with the number, address and provider of the one listed node that they select.
    ///
    /// @throws IllegalArgumentException if they select none, or several
    NodeArguments listedIn(List<EndpointAddress> nodes) {
        int[] selected = IntStream.range(0, nodes.size()).filter(number -> selects(number, nodes.get(number))).toArray();
        if (selected.length != 1) {
            throw new IllegalArgumentException(conf + " has " + (selected.length == 0 ? "no memory node" : "several memory nodes")
                    + " matching --node, --host, --port and --device; choose one of " + nodes + " with --node, counting from 0");
        }
        EndpointAddress listed = nodes.get(selected[0]);
        DeviceOptions chosen = given.contains("--device") ? device : device(conf + ":", listed.provider());
        String host = given.contains("--host") ? device.host() : listed.host();
        return new NodeArguments(conf, memoryBytes, chosen.withAddress(host, listed.port()), cluster, selected[0], untilStdinCloses, data,
                members, given, setup);
    }

    private boolean selects(int number, EndpointAddress listed) {
        boolean hasPort = device.port() != 0;
        if ((hasPort && device.port() != listed.port()) || (given.contains("--device") && !device.provider().equals(listed.provider()))) {
            return false;
        }
        if (given.contains("--node")) {
            // The host may differ: behind NAT, a node listens at another address than the one that clients dial.
            return number == node;
        }
        return given.contains("--host") ? device.host().equalsIgnoreCase(listed.host()) : (hasPort || number == node);
    }

    /// The nodes that `--members` states.
    List<EndpointAddress> memberAddresses() {
        return members.stream().map(member -> EndpointAddress.parse(member, device.provider())).toList();
    }

    /// Reads what the node has remembered in its last run. No client looks for a node at a port that the system has chosen.
    ///
    /// @param usual the directory unless an option names one
    StateFile openState(@Nullable Path usual, Consumer<String> warnings) {
        StateFile.Owner owner =
                new StateFile.Owner(node, device.host(), device.port(), cluster, conf != null || !members.isEmpty(), setup.isEphemeral());
        return data != null || device.port() == 0 ? StateFile.none()
                : StateFile.open(setup.stateDirectory(usual), owner, options().maxTerm(), options().clock(), warnings);
    }

    NodeOptions options() {
        NodeOptions options = NodeOptions.ofMemory(memoryBytes).withNode(node);
        return setup.limited(options.withDevice(device.withMaxWindows(options.device().maxWindows()))).withPolicy(setup.policy());
    }

    /// The memory as a person writes it.
    String memoryText() {
        long mebibytes = memoryBytes >> 20;
        return mebibytes % 1024 == 0 ? mebibytes / 1024 + " GiB" : mebibytes + " MiB";
    }

    private static String value(String option, Iterator<String> rest) {
        if (!rest.hasNext()) {
            throw new IllegalArgumentException(option + " needs a value");
        }
        return rest.next();
    }

    private static DeviceOptions device(String option, String text) {
        try {
            return DeviceOptions.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(option + " " + e.getMessage(), e);
        }
    }

    /// A StatefulSet tells a pod its number only by its name.
    private static int nodeNumber(String text) {
        return number("--node", text.replaceFirst("^[a-z][a-z0-9.-]*-(?=\\d+$)", ""), NODE_MAX);
    }

    private static int number(String option, String text, int max) {
        if (!text.matches("\\d{1,5}") || Integer.parseInt(text) > max) {
            throw new IllegalArgumentException(option + " " + text + " is no number from 0 to " + max);
        }
        return Integer.parseInt(text);
    }
}
