package io.leasehold.lease.internal.settings;

import io.leasehold.rdma.text.HostPort;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The options of the program `node`, from which its help, its settings file and the shell's completion all derive.
public enum NodeFlag {
    MEMORY("SIZE", "memory to own, a multiple of 1 MiB: 512m, 2GiB, 1.5g"),
    SETTINGS("FILE", "more options, a line each, such as `memory 2g`; the command line overrides them"),
    DEVICE("DEVICE", "what serves the memory: soft, the software fabric; verbs, the first RDMA device; or\n"
            + "verbs:NAME, as ibv_devices names it (soft). Append ,tclass=N ,sl=N or ,pkey-index=N\nto choose the network path"),
    HOST("HOST[:PORT]", "address to listen at, and to be reached at (127.0.0.1)"),
    PORT("PORT", "port to listen at, 0 for any free one (0)"),
    ADVERTISE("HOST[:PORT]", "address to be reached at, if NAT or a container makes it another"),
    CONF("FILE", "a memcached.conf: publish the address in that memcached; or a cluster.conf: listen at\n"
            + "the address of the line that --node, --host or --port selects"),
    CLUSTER("ID", "name of the cluster there (leasehold)"),
    NODE("N", "number of this node in the cluster, 0 to 1023 (0), or a name that ends with it, as leasehold-2"),
    DATA("DIR", "keep replicated structures in this directory, so that they survive a restart"),
    MEMBERS("LIST", "the addresses of the cluster's nodes, by number from 0, as\n"
            + "db1:7471,db2:7471,db3:7471. The node listens at its own, unless --host or --port is given"),
    STATE_DIR("DIR", "without --data: where a node with a fixed port remembers its cluster and its locks' terms,\n"
            + "or off ($XDG_STATE_HOME/leasehold, or else ~/.local/state/leasehold)"),
    EPHEMERAL_STATE("on|off", "that directory may be new at each start, as in a container (off)"),
    ELECTION_TIMEOUT("TIME", "with --data: how long a member waits for its leader before it calls an election (500ms);\n"
            + "give all members the same, at least five times as long as a slow sync takes"),
    THREADS("N", "server threads, which grant leases (one for every two cores, at most 8)"),
    MAX_SESSIONS("N", "most sessions at once (1024)"),
    MAX_LEASES("N", "most leases at once (65536)"),
    MAX_LEASES_PER_SESSION("N", "most leases of one session (16384)"),
    MAX_TERM("TIME", "longest life of a lease (60s)"),
    SESSION_TERM("TIME", "how long a session lives without a heartbeat (5s)"),
    POOLS("LIST", "set memory aside for allocation hints, each as HINT:BLOCK:TOTAL, such as\n"
            + "records:256:16m,pages:4k:64m"),
    MAPPED_READS("on|off", "let processes on this host map the maps and caches that they may read (on)"),
    TLS_CERT("FILE", "accept only TLS, with this certificate chain in PEM form"),
    TLS_KEY("FILE", "its private key (the same file)"),
    TLS_CA("FILE", "admit clients and members that have a certificate from one of these authorities"),
    TOKENS("FILE", "admit clients that have a token; each line has a principal and its token"),
    POLICY("FILE", "rights and quotas of the principals (all may do everything)"),
    HTTP("[HOST:]PORT", "serve /metrics, /health, /live and a status page, on 127.0.0.1 unless HOST is given"),
    UNTIL_STDIN_CLOSES("", "end when the standard input does");

    private static final int COLUMN = 30;

    private final String label;
    private final String description;

    NodeFlag(String label, String description) {
        this.label = label;
        this.description = description;
    }

    public String option() {
        return "--" + name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /// The option, and the label of its value if it takes one.
    public String synopsis() {
        return (option() + " " + label).strip();
    }

    boolean takesValue() {
        return !label.isEmpty();
    }

    boolean takesPath() {
        return label.equals("FILE") || label.equals("DIR");
    }

    /// Any text is a path or an id, so no later check would notice a mistake in one.
    boolean takesAnyText() {
        return takesPath() || this == CLUSTER;
    }

    public static Optional<NodeFlag> of(String option) {
        return Stream.of(values()).filter(flag -> flag.option().equals(option)).findFirst();
    }

    public static String usage() {
        return Stream.of(values()).map(flag -> "  " + flag.synopsis() + " ".repeat(COLUMN - 2 - flag.synopsis().length())
                        + flag.description.replace("\n", "\n" + " ".repeat(COLUMN)) + "\n")
                .collect(Collectors.joining("", "Usage: node --memory SIZE [OPTION...]\n",
                        "A variable such as LEASEHOLD_NODE_MAX_TERM sets its option, unless the command line does.\n"));
    }

    /// The command line in the form `--option value`, after the options of its settings file.
    ///
    /// @param check is given each option of the file with its value, so that its complaint gets the number of the line
    public static List<String> expand(List<String> arguments, BiConsumer<NodeFlag, String> check) {
        List<String> given = split(arguments);
        Map<NodeFlag, String> fromFiles = new EnumMap<>(NodeFlag.class);
        Map<NodeFlag, String> address = new EnumMap<>(NodeFlag.class);
        for (int i = 0; i + 1 < given.size(); i++) {
            NodeFlag flag = of(given.get(i)).orElse(null);
            if (flag == SETTINGS) {
                Map<NodeFlag, String> file = SettingsFile.read(Path.of(given.get(i + 1)), check);
                yieldPort(fromFiles, file);
                fromFiles.putAll(file);
            } else if (flag == HOST || flag == PORT) {
                address.put(flag, given.get(i + 1));
            }
        }
        yieldPort(fromFiles, address);
        List<String> all = new ArrayList<>();
        fromFiles.forEach((flag, value) -> all.addAll(flag.takesValue() ? List.of(flag.option(), value) : List.of(flag.option())));
        all.addAll(given);
        return all;
    }

    /// Turns each `--option=value` into two words.
    static List<String> split(List<String> arguments) {
        List<String> given = new ArrayList<>();
        for (String argument : arguments) {
            int equals = argument.indexOf('=');
            given.addAll(equals > 0 && of(argument.substring(0, equals)).isPresent()
                    ? List.of(argument.substring(0, equals), argument.substring(equals + 1)) : List.of(argument));
        }
        return given;
    }

    /// Two options can name the port, and either overrides both.
    static void yieldPort(Map<NodeFlag, String> earlier, Map<NodeFlag, String> later) {
        String host = later.get(HOST);
        if (host != null && HostPort.parse(host).port().isPresent()) {
            earlier.remove(PORT);
        }
        if (later.containsKey(PORT)) {
            earlier.computeIfPresent(HOST, (_, text) -> HostPort.parse(text).host());
        }
    }
}
