package io.leasehold.examples.hashtable;

import io.leasehold.examples.ChildProcess;
import io.leasehold.examples.NodeProcess;
import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.RendezvousException;
import io.leasehold.rdma.text.ByteSize;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Many processes hammer one hash table, and at the end its contents are compared, entry by entry, with what they must be.
///
/// Where to look: [Load] is what each thread does, [Hammer] a process of many threads.
public final class HashTable {
    private static final String USAGE = """
            Usage: hashtable [OPTION...]

              --processes P     processes that use the table, 1 to 64 (4)
              --threads T       virtual threads of each, 1 to 256 (8)
              --operations N    operations of each thread, 1 to 10000000 (5000)
              --keys N          keys that all threads share, and as many again for each thread alone, 1 to 1000000 (500)
              --seed N          what their choices come from (1)
              --device DEVICE   soft, the software fabric; verbs, the first RDMA device; or verbs:NAME (what the node has)
              --memory SIZE     how much memory a node of its own has, 16m to 256g; MiB without a unit (512)
              --node ADDRESS    uses a node that runs already
              --conf FILE       uses all nodes of a cluster.conf or a memcached.conf
              --hosts N         N hosts use the table together, 1 to 64 (1): run the same on each, with
              --host I          the number of the host, 1 to N (1), and
              --run NAME        a name that nobody used before on that node

            Started by test-cluster/run.sh, it takes --conf, --hosts, --host and --run from there.
            """;
    /// What test-cluster/run.sh says of the cluster.
    private static final String CLUSTER_PROPERTY = "leasehold.cluster";
    private static final Duration STALL_PATIENCE = Duration.ofSeconds(60);
    private static final long TICK_MILLIS = 100;
    private static final int HOSTS_MAX = 64;

    private HashTable() {
    }

    /// What the user asked for.
    ///
    /// @param node the address of the node to use; empty for a cluster, or to start one
    /// @param conf where the memcached is that knows the nodes of the cluster; empty for a node
    /// @param host the number of this host, from 1
    /// @param hosts how many hosts use the table together, each with as many processes
    /// @param run a name for the table, that this run alone has
    record Options(int processes, Load.Shape load, String device, int mebibytes, String node, String conf, int host, int hosts,
            String run) {
        /// Reads the command line.
        ///
        /// @throws IllegalArgumentException saying what is wrong with it
        static Options parse(String[] args) {
            int processes = 4;
            int threads = 8;
            int operations = 5_000;
            int keys = 500;
            int seed = 1;
            String device = "";
            int mebibytes = 512;
            String node = "";
            String conf = "";
            int host = Integer.getInteger(CLUSTER_PROPERTY + ".host", 1);
            int hosts = Integer.getInteger(CLUSTER_PROPERTY + ".hosts", 1);
            String run = System.getProperty(CLUSTER_PROPERTY + ".run", "");
            for (int i = 0; i < args.length; i += 2) {
                switch (args[i]) {
                    case "--processes" -> processes = number(args, i, 1, 64);
                    case "--threads" -> threads = number(args, i, 1, 256);
                    case "--operations" -> operations = number(args, i, 1, 10_000_000);
                    case "--keys" -> keys = number(args, i, 1, 1_000_000);
                    case "--seed" -> seed = number(args, i, 0, 999_999_999);
                    case "--device" -> device = device(text(args, i, "a device, as soft or verbs"));
                    case "--memory" -> mebibytes = ByteSize.parseMebibytes(args[i], text(args, i, "a size"), 1 << 20, 16, 1 << 18);
                    case "--node" -> node = text(args, i, "the address that the node printed");
                    case "--conf" -> conf = text(args, i, "a cluster.conf or a memcached.conf");
                    case "--host" -> host = number(args, i, 1, HOSTS_MAX);
                    case "--hosts" -> hosts = number(args, i, 1, HOSTS_MAX);
                    case "--run" -> run = text(args, i, "a name");
                    default -> throw new IllegalArgumentException("unknown argument '" + args[i] + "'");
                }
            }
            if (!node.isEmpty() && !conf.isEmpty()) {
                throw new IllegalArgumentException("--node and --conf both say where the node is; leave one out");
            }
            if (node.isEmpty() && conf.isEmpty()) {
                conf = System.getProperty(CLUSTER_PROPERTY + ".conf", "");
            }
            if (host > hosts) {
                throw new IllegalArgumentException("--host " + host + " is none of --hosts " + hosts);
            }
            if (hosts > 1 && (node.isEmpty() && conf.isEmpty() || run.isEmpty())) {
                throw new IllegalArgumentException("--hosts " + hosts + " needs a node that all hosts reach, by --node or --conf, and a"
                        + " name for what they do together, by --run");
            }
            return new Options(processes, new Load.Shape(threads, operations, keys, seed), device, mebibytes, node, conf, host, hosts, run);
        }

        private static String device(String text) {
            DeviceOptions.parse(text);
            return text;
        }

        private static String text(String[] args, int option, String what) {
            if (option + 1 >= args.length || args[option + 1].isBlank()) {
                throw new IllegalArgumentException(args[option] + " needs " + what);
            }
            return args[option + 1];
        }

        private static int number(String[] args, int option, int least, int most) {
            String value = option + 1 < args.length ? args[option + 1] : "";
            if (!value.matches("\\d{1,9}") || Integer.parseInt(value) < least || Integer.parseInt(value) > most) {
                throw new IllegalArgumentException(args[option] + " '" + value + "' is no number from " + least + " to " + most);
            }
            return Integer.parseInt(value);
        }
    }

    /// Runs it. Exits with 0 if the contents are right, with 1 if they are not or something failed, with 2 if the command line is
    /// wrong.
    public static void main(String[] args) throws InterruptedException {
        try {
            System.exit(switch (args.length > 0 ? args[0] : "") {
                case "--hammer" -> Hammer.run(List.of(args).subList(1, args.length));
                case "--help" -> {
                    System.out.print(USAGE);
                    yield 0;
                }
                default -> run(Options.parse(args));
            });
        } catch (IllegalArgumentException e) {
            System.err.println("hashtable: " + e.getMessage());
            System.err.print(USAGE);
            System.exit(2);
        } catch (IOException | UncheckedIOException | RdmaException | RendezvousException | LeaseException | IllegalStateException e) {
            System.err.println("hashtable: " + e.getMessage());
            System.exit(1);
        }
    }

    private static int run(Options options) throws IOException, InterruptedException {
        if (!options.node().isEmpty() || !options.conf().isEmpty()) {
            return run(options, options.node());
        }
        try (NodeProcess node = NodeProcess.start(options.mebibytes(), options.device())) {
            return run(options, node.address());
        }
    }

    private static int run(Options options, String address) throws IOException, InterruptedException {
        List<ChildProcess> hammers = new ArrayList<>();
        int all = options.hosts() * options.processes();
        try (Table table = Table.open(address, options.conf(), options.device(), options.run())) {
            if (options.hosts() == 1 && (!table.entries().isEmpty() || !table.control().isEmpty())) {
                throw new IllegalStateException("there is such a table already: name this one with --run");
            }
            for (int i = 0; i < options.processes(); i++) {
                int number = (options.host() - 1) * options.processes() + i;
                List<String> arguments = new ArrayList<>(List.of("--hammer", address, options.conf(), options.device(), options.run(),
                        String.valueOf(number), String.valueOf(all)));
                arguments.addAll(options.load().arguments());
                hammers.add(ChildProcess.start("hammer " + number, HashTable.class.getName(), arguments));
            }
            await(table, hammers, () -> table.haveEnded(all));
            int exit = report(options, table);
            table.verified();
            if (options.host() == 1) {
                await(table, hammers, () -> table.haveVerified(options.hosts()));
                // Of several hosts others may have it open yet; it is small.
                table.destroy(options.hosts() == 1);
            }
            return exit;
        } finally {
            hammers.forEach(ChildProcess::close);
        }
    }

    /// Waits until `isOver`, as long as something moves.
    private static void await(Table table, List<ChildProcess> hammers, BooleanSupplier isOver) throws InterruptedException {
        long before = -1;
        long movedNanos = System.nanoTime();
        while (!isOver.getAsBoolean()) {
            TimeUnit.MILLISECONDS.sleep(TICK_MILLIS);
            for (ChildProcess hammer : hammers) {
                if (!hammer.isAlive() && !hammer.hasSucceeded()) {
                    throw new IllegalStateException(hammer.describe());
                }
            }
            long done = table.progress();
            if (done != before) {
                before = done;
                movedNanos = System.nanoTime();
            } else if (System.nanoTime() - movedNanos > STALL_PATIENCE.toNanos()) {
                throw new IllegalStateException("nothing has moved for " + STALL_PATIENCE.toSeconds() + " s: "
                        + hammers.stream().map(ChildProcess::describe).collect(Collectors.joining(", ")));
            }
        }
    }

    private static int report(Options options, Table table) {
        Load.Shape load = options.load();
        int processes = options.hosts() * options.processes();
        int threads = processes * load.threads();
        long operations = (long) threads * load.operations();
        double seconds = table.slowestSeconds(processes);
        System.out.printf(Locale.ROOT, "%,d operations of %d processes with %d threads each in %.2f s: %,.0f a second%n", operations,
                processes, load.threads(), seconds, operations / seconds);
        Map<Long, Long> expected = new HashMap<>();
        IntStream.range(0, threads).forEach(thread -> load.replay(thread, expected));
        List<String> differences = table.differences(expected);
        differences.stream().limit(10).forEach(System.out::println);
        System.out.printf(Locale.ROOT, differences.isEmpty() ? "Each of the %,d entries is what it must be (seed %d).%n"
                : "%,d entries are not what they must be (seed %d).%n", differences.isEmpty() ? expected.size() : differences.size(),
                load.seed());
        return differences.isEmpty() ? 0 : 1;
    }
}
