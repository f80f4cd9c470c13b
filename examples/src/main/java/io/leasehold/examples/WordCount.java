package io.leasehold.examples;

import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.RendezvousException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;

/// Counts the words of text files with several processes: producers put chunks of lines on a queue, consumers merge the counts of
/// each chunk into a map, and both structures live in the memory of a node that is a process of its own.
///
/// Kill a consumer (`kill -9`, or let `--kill-consumer` do it half-way): the queue delivers what it held to another one, the
/// counts are made so that adding a chunk twice changes nothing (see [Tally]), and the totals stay right.
///
/// With `--replicas 3` the structures are replicated on three durable nodes, and the totals also stay right when one of those is killed
/// (`--kill-node`). Producers and consumers are the same: only [WordCountStore#create] knows of replicas.
///
/// Where to look: [Producer] and [Consumer] use the structures and are what to copy; [WordCountRun] starts the processes,
/// watches them and checks the result.
public final class WordCount {
    private static final String USAGE = """
            Usage: WordCount [OPTION...] [FILE...]

              --producers P    processes that read the files, 1 to 16 (2)
              --consumers C    processes that count, 1 to 16 (2)
              --kill-consumer  kills one consumer half-way, to show that the totals stay right
              --replicas N     keeps the queue and the maps on N durable nodes, 1 to 7; those that it starts have a temporary directory
              --kill-node      with --replicas 3 or more: kills the node that leads the map of the words half-way
              --encoding NAME  of files without a byte order mark, as ISO-8859-1 or windows-1252 (UTF-8 or UTF-16)
              --device DEVICE  soft, the software fabric; verbs, the first RDMA device; or verbs:NAME (what the node has)
              --node ADDRESS   uses a node that runs already, and on which nobody counted yet
              --conf FILE      the same on all nodes of a cluster.conf or a memcached.conf: 0 and those after it
              --hosts N        counts on N hosts together, 1 to 64 (1): run the same on each, for the same files, with
              --host I         the number of the host, 1 to N (1)
              --patience S     seconds that the node may take to answer, or to come back, 1 to 99 (30)

            Started by test-cluster/run.sh, it takes --conf, --hosts and --host from there, and --patience is 8.
            """;
    /// Where the launcher says that a text to count lies, for when no file is named.
    private static final String DEFAULT_FILE_PROPERTY = "leasehold.examples.text";
    /// What test-cluster/run.sh says of the cluster: `.conf`, `.host`, `.hosts`, and `.run`, a name that this run alone has.
    private static final String CLUSTER_PROPERTY = "leasehold.cluster";
    private static final int PROCESSES_MAX = 16;
    private static final int HOSTS_MAX = 64;
    private static final int REPLICAS_MAX = 7;
    /// Longer than a session's default, for many processes on few processors and for links that lose packets.
    private static final int PATIENCE_SECONDS = 30;
    /// On several hosts: who loses a node learns of it within 3 s.
    private static final int PATIENCE_SECONDS_IN_A_CLUSTER = 8;
    private static final int PATIENCE_SECONDS_MAX = 99;

    private WordCount() {
    }

    /// What the user asked for.
    ///
    /// @param producers processes that read
    /// @param consumers processes that count
    /// @param killConsumer whether to kill a consumer half-way
    /// @param replicas how many durable nodes keep each structure; 0 for unreplicated structures
    /// @param killNode whether to kill the leader of the word map half-way
    /// @param device the device that everybody uses, as [DeviceOptions#parse] reads it; empty for what the node has
    /// @param node the address of the node to use; empty to look it up or to start one
    /// @param conf the file that leads to the nodes; empty to start one
    /// @param host the number of this host, from 1
    /// @param hosts how many hosts count together, each with as many processes
    /// @param run a name that this run alone has, for a node that serves several one after the other; empty for none
    /// @param patience how long the node may take to answer
    /// @param encoding of files without a byte order mark; empty to detect it
    /// @param files what to count
    record Options(int producers, int consumers, boolean killConsumer, int replicas, boolean killNode, String device, String node,
            String conf, int host, int hosts, String run, Duration patience, String encoding, List<Path> files) {
        Options {
            if (killNode && replicas < 3) {
                throw new IllegalArgumentException("--kill-node needs --replicas 3 or more: a majority has to survive");
            }
            if (killNode && !(node.isEmpty() && conf.isEmpty())) {
                throw new IllegalArgumentException("--kill-node kills only a node that this program starts; leave out --node and --conf");
            }
        }

        /// Reads the command line.
        ///
        /// @throws IllegalArgumentException saying what is wrong with it
        static Options parse(String[] args) {
            int producers = 2;
            int consumers = 2;
            boolean killConsumer = false;
            int replicas = 0;
            boolean killNode = false;
            String device = "";
            String node = "";
            String conf = "";
            String encoding = "";
            int patienceSeconds = System.getProperty(CLUSTER_PROPERTY + ".conf") == null ? PATIENCE_SECONDS : PATIENCE_SECONDS_IN_A_CLUSTER;
            int host = Integer.getInteger(CLUSTER_PROPERTY + ".host", 1);
            int hosts = Integer.getInteger(CLUSTER_PROPERTY + ".hosts", 1);
            int next = 0;
            for (; next < args.length && args[next].startsWith("--"); next++) {
                switch (args[next]) {
                    case "--producers" -> producers = number(args, next++, PROCESSES_MAX);
                    case "--consumers" -> consumers = number(args, next++, PROCESSES_MAX);
                    case "--kill-consumer" -> killConsumer = true;
                    case "--replicas" -> replicas = number(args, next++, REPLICAS_MAX);
                    case "--kill-node" -> killNode = true;
                    case "--device" -> device = device(text(args, next++, "a device, as soft or verbs"));
                    case "--encoding" -> encoding = encoding(text(args, next++, "an encoding, as ISO-8859-1"));
                    case "--node" -> node = text(args, next++, "the address that the node printed");
                    case "--conf" -> conf = text(args, next++, "a cluster.conf or a memcached.conf");
                    case "--host" -> host = number(args, next++, HOSTS_MAX);
                    case "--hosts" -> hosts = number(args, next++, HOSTS_MAX);
                    case "--patience" -> patienceSeconds = number(args, next++, PATIENCE_SECONDS_MAX);
                    default -> throw new IllegalArgumentException("unknown option " + args[next]);
                }
            }
            if (killConsumer && consumers < 2) {
                throw new IllegalArgumentException("--kill-consumer needs --consumers 2 or more: somebody has to finish");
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
            if (hosts > 1 && node.isEmpty() && conf.isEmpty()) {
                throw new IllegalArgumentException("--hosts " + hosts + " needs a node that all hosts reach: start one with"
                        + " bin/leasehold node --host ADDRESS, and name it with --node or --conf");
            }
            List<Path> files = Arrays.stream(args).skip(next).map(Path::of).toList();
            if (files.isEmpty()) {
                String file = System.getProperty(DEFAULT_FILE_PROPERTY);
                if (file == null) {
                    throw new IllegalArgumentException("name a file to count");
                }
                files = List.of(Path.of(file));
            }
            return new Options(producers, consumers, killConsumer, replicas, killNode, device, node, conf, host, hosts,
                    System.getProperty(CLUSTER_PROPERTY + ".run", ""), Duration.ofSeconds(patienceSeconds), encoding, files);
        }

        private static String encoding(String name) {
            // The JDK knows latin1, but not the usual spelling Latin-1.
            Charset charset = Charset.forName(name, Charset.forName(name.replace("-", ""), null));
            if (charset == null) {
                throw new IllegalArgumentException("--encoding '" + name + "' is unknown; write it as UTF-8, ISO-8859-1 or windows-1252");
            }
            return charset.name();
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

        private static int number(String[] args, int option, int most) {
            String value = option + 1 < args.length ? args[option + 1] : "";
            if (!value.matches("\\d{1,2}") || Integer.parseInt(value) < 1 || Integer.parseInt(value) > most) {
                throw new IllegalArgumentException(args[option] + " '" + value + "' is no number from 1 to " + most);
            }
            return Integer.parseInt(value);
        }
    }

    /// Runs it. Exits with 0 if the totals equal those of a local count, with 1 if they do not or something failed, with 2 if the
    /// command line is wrong.
    public static void main(String[] args) throws InterruptedException {
        try {
            System.exit(switch (args.length > 0 ? args[0] : "") {
                case "--produce" -> Producer.run(WordCountStore.Place.of(args, 1), Integer.parseInt(args[5]),
                        Integer.parseInt(args[6]), args[7], Stream.of(args).skip(8).map(Path::of).toList());
                case "--consume" -> Consumer.run(WordCountStore.Place.of(args, 1), Integer.parseInt(args[5]));
                case "--help" -> {
                    System.out.print(USAGE);
                    yield 0;
                }
                default -> new WordCountRun(Options.parse(args)).run();
            });
        } catch (IllegalArgumentException e) {
            System.err.println("WordCount: " + e.getMessage());
            System.err.print(USAGE);
            System.exit(2);
        } catch (IOException | UncheckedIOException | RdmaException | RendezvousException | LeaseException | IllegalStateException
                | CompletionException e) {
            Throwable cause = e instanceof CompletionException && e.getCause() != null ? e.getCause() : e;
            // The type says whether to try again, and whether something may have taken effect.
            System.err.println("WordCount: " + (cause instanceof LeaseException ? cause.getClass().getSimpleName() + ": " : "")
                    + cause.getMessage());
            System.exit(1);
        }
    }
}
