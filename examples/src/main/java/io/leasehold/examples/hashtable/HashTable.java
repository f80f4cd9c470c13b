package io.leasehold.examples.hashtable;

import io.leasehold.examples.ChildProcess;
import io.leasehold.examples.NodeProcess;
import io.leasehold.examples.cli.Arguments;
import io.leasehold.examples.cli.Between;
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
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Many processes hammer one hash table, and at the end its contents are compared, entry by entry, with what they must be.
///
/// Where to look: [Load] is what each thread does, [Hammer] a process of many threads.
public final class HashTable {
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
    }

    @Command(name = "hashtable", description = "Updates one hash table from many processes, and then checks every entry.",
            footer = "%nUnder test-cluster/run.sh, --conf, --hosts, --host and --run are preset.")
    static final class Flags {
        @Option(names = "--processes", paramLabel = "N", description = "processes that use the table, 1 to 64 (default: 4)")
        @Between(max = 64)
        private int processes = 4;

        @Option(names = "--threads", paramLabel = "N", description = "virtual threads per process, 1 to 256 (default: 8)")
        @Between(max = 256)
        private int threads = 8;

        @Option(names = "--operations", paramLabel = "N", description = "operations per thread, 1 to 10000000 (default: 5000)")
        @Between(max = 10_000_000)
        private int operations = 5_000;

        @Option(names = "--keys", paramLabel = "N",
                description = "shared keys, and also private keys per thread, 1 to 1000000 (default: 500)")
        @Between(max = 1_000_000)
        private int keys = 500;

        @Option(names = "--seed", paramLabel = "N", description = "the random seed (default: 1)")
        @Between(min = 0, max = 999_999_999)
        private int seed = 1;

        @Option(names = "--device", paramLabel = "DEVICE",
                description = "soft (the software fabric), verbs (the first RDMA device) or verbs:NAME (default: the node's)")
        private String device = "";

        @Option(names = "--memory", paramLabel = "SIZE",
                description = "memory of the node that it starts without --node or --conf, 16m to 256g; MiB without a unit (default: 512)")
        private String memory = "512";

        @Option(names = "--node", paramLabel = "ADDRESS", description = "uses a running node")
        private String node = "";

        @Option(names = "--conf", paramLabel = "FILE", description = "uses all nodes of a cluster.conf or a memcached.conf")
        private String conf = "";

        @Option(names = "--hosts", paramLabel = "N", description = "hosts that run this same command together, 1 to 64 (default: 1)")
        @Between(max = HOSTS_MAX)
        private int hosts = Integer.getInteger(CLUSTER_PROPERTY + ".hosts", 1);

        @Option(names = "--host", paramLabel = "I", description = "the number of this host, 1 to --hosts (default: 1)")
        @Between(max = HOSTS_MAX)
        private int host = Integer.getInteger(CLUSTER_PROPERTY + ".host", 1);

        @Option(names = "--run", paramLabel = "NAME", description = "an unused name for the table, the same on all hosts")
        private String run = System.getProperty(CLUSTER_PROPERTY + ".run", "");

        /// @throws IllegalArgumentException saying what is wrong with the command line
        Options options() {
            if (!device.isEmpty()) {
                DeviceOptions.parse(device);
            }
            int mebibytes = ByteSize.parseMebibytes("--memory", memory, 1 << 20, 16, 1 << 18);
            if (!node.isEmpty() && !conf.isEmpty()) {
                throw new IllegalArgumentException("--node and --conf both say where the node is; leave one out");
            }
            if (node.isEmpty() && conf.isEmpty()) {
                conf = System.getProperty(CLUSTER_PROPERTY + ".conf", "");
            }
            if (host > hosts) {
                throw new IllegalArgumentException("--host must be from 1 to --hosts, which is " + hosts + ", not " + host);
            }
            if (hosts > 1 && (node.isEmpty() && conf.isEmpty() || run.isEmpty())) {
                throw new IllegalArgumentException("--hosts " + hosts + " needs a node that all hosts reach, by --node or --conf, and a"
                        + " name for the table, by --run");
            }
            return new Options(processes, new Load.Shape(threads, operations, keys, seed), device, mebibytes, node, conf, host, hosts, run);
        }
    }

    /// Runs it. Exits with 0 if the contents are right, with 1 if they are not or something failed, with 2 if the command line is
    /// wrong.
    public static void main(String[] args) throws InterruptedException {
        try {
            System.exit(switch (args.length > 0 ? args[0] : "") {
                case "--hammer" -> Hammer.run(List.of(args).subList(1, args.length));
                default -> {
                    Flags flags = new Flags();
                    yield Arguments.parse(flags, List.of(args), System.out) ? run(flags.options()) : 0;
                }
            });
        } catch (IllegalArgumentException e) {
            System.err.println("hashtable: " + e.getMessage());
            System.err.println(Arguments.hint(new Flags()));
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
                throw new IllegalStateException("the table exists already; choose another name with --run");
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
                throw new IllegalStateException("no operation completed for " + STALL_PATIENCE.toSeconds() + " s: "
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
