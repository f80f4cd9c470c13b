package io.leasehold.examples;

import io.leasehold.examples.WordCount.Options;
import io.leasehold.lease.Cluster;
import io.leasehold.lease.Discovery;
import io.leasehold.rdma.MemcachedConf;
import io.leasehold.rdma.Rendezvous;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One run of [WordCount]: starts the processes, shows how far they are, and compares their result with a local count.
final class WordCountRun {
    /// A tally notes the chunks it counted, so their number must stay small.
    private static final long TEXT_BYTES_MAX = (long) Chunk.TEXT_MEBIBYTES_MAX << 20;
    /// A node zeroes its memory when it starts, so it gets what the text needs.
    private static final long NODE_MEGABYTES_MIN = 64;
    private static final long NODE_BYTES_PER_TEXT_BYTE = 7;
    private static final Duration RENDEZVOUS_PATIENCE = Duration.ofSeconds(10);
    private static final Duration START_PATIENCE = Duration.ofSeconds(30);
    private static final Duration STALL_PATIENCE = Duration.ofSeconds(120);
    private static final Duration TICK = Duration.ofMillis(200);
    /// A fast machine counts half of a short text within one tick, so a run that is to kill half-way polls more often until then.
    private static final Duration AIMING_TICK = Duration.ofMillis(20);
    private static final int WORDS_SHOWN = 10;

    private final Options options;
    private final List<ChildProcess> processes = new ArrayList<>();
    /// The node, if it is ours.
    private final List<ChildProcess> nodes = new ArrayList<>();
    private final List<ChildProcess> producers = new ArrayList<>();
    private final List<ChildProcess> consumers = new ArrayList<>();
    private final Set<ChildProcess> mourned = new HashSet<>();
    private List<Chunk> chunks = List.of();
    /// The memcached that `--conf` names, if any.
    private @Nullable MemcachedConf memcached;
    /// The durable nodes, if they are ours.
    private @Nullable DurableNodes durable;

    WordCountRun(Options options) {
        this.options = options;
    }

    /// Runs everything.
    ///
    /// @return the exit code: 0 if the totals are right
    /// @throws IllegalStateException if a process fails that the others cannot do without, or nothing moves any more
    int run() throws IOException, InterruptedException {
        long textBytes = requireFiles();
        try {
            boolean startsNodes = options.node().isEmpty() && options.conf().isEmpty();
            if (startsNodes && options.replicas() > 0) {
                durable = new DurableNodes();
                durable.start(options.replicas(), nodeArguments(textBytes));
            } else if (startsNodes) {
                nodes.add(start("node", "io.leasehold.lease.NodeMain", nodeArguments(textBytes)));
            }
            // Counted here while the node starts.
            chunks = Chunk.split(options.files(), options.encoding());
            Map<String, Long> expected = new HashMap<>();
            chunks.forEach(chunk -> chunk.countWords(expected));
            WordCountStore.Place place = new WordCountStore.Place(address(), options.device(), options.run(), options.patience());
            if (durable != null) {
                durable.awaitJoined(place);
            }
            if (options.replicas() > 0) {
                WordCountStore.create(place, options.replicas());
            }
            int code;
            try (WordCountStore store = WordCountStore.open(place)) {
                startWorkers(place);
                Progress progress = watch(store);
                stopConsumers(progress);
                code = report(expected, store, progress);
            }
            if (memcached != null && !options.run().isEmpty()) {
                leaveTogether(place);
            }
            return code;
        } finally {
            processes.forEach(ChildProcess::close);
            if (durable != null) {
                durable.close();
            }
        }
    }

    /// Returns how many bytes they hold.
    private long requireFiles() throws IOException {
        long bytes = 0;
        for (Path file : options.files()) {
            if (!Files.isReadable(file) || Files.isDirectory(file)) {
                throw new IllegalArgumentException("cannot read the file " + file + "; check its path and permissions");
            }
            bytes += Files.size(file);
        }
        if (bytes == 0 || bytes > TEXT_BYTES_MAX) {
            throw new IllegalArgumentException("the files hold " + bytes + " bytes; name files with 1 to " + TEXT_BYTES_MAX + " in all");
        }
        return bytes;
    }

    private ChildProcess start(String name, String mainClass, List<String> arguments) throws IOException {
        ChildProcess process = ChildProcess.start(name, mainClass, arguments);
        processes.add(process);
        return process;
    }

    private List<String> nodeArguments(long textBytes) {
        long megabytes = NODE_MEGABYTES_MIN + (NODE_BYTES_PER_TEXT_BYTE * textBytes >> 20);
        if (options.replicas() > 0) {
            // Replicas may fill only half of a node's memory.
            megabytes *= 2;
        }
        List<String> arguments = new ArrayList<>(List.of("--memory", megabytes + "m", "--until-stdin-closes"));
        if (!options.device().isEmpty()) {
            arguments.addAll(List.of("--device", options.device()));
        }
        return arguments;
    }

    private String address() throws InterruptedException {
        if (durable == null) {
            return nodes.isEmpty() ? addressOfOthers() : addressOf(nodes.getFirst());
        }
        List<String> addresses = new ArrayList<>();
        for (ChildProcess node : durable.processes()) {
            addresses.add(addressOf(node));
        }
        return WordCountStore.clusterAddressOf(addresses);
    }

    /// Of a node that somebody else started, and perhaps is only starting.
    private String addressOfOthers() {
        if (options.conf().isEmpty()) {
            return options.node();
        }
        Discovery discovery = Discovery.read(Path.of(options.conf()));
        memcached = discovery.memcached().orElse(null);
        if (memcached == null) {
            try (Cluster cluster = Cluster.of(discovery.listedNodes())) {
                return WordCountStore.clusterAddress(cluster.members());
            }
        }
        try (Rendezvous rendezvous = rendezvous()) {
            // Where names are kept; a cluster is not there before.
            rendezvous.await("node/0", START_PATIENCE);
            try (Cluster cluster = Cluster.watch(rendezvous)) {
                return WordCountStore.clusterAddress(cluster.await(1, START_PATIENCE));
            }
        }
    }

    private Rendezvous rendezvous() {
        return Rendezvous.memcached(Objects.requireNonNull(memcached), "leasehold", RENDEZVOUS_PATIENCE);
    }

    /// The node serves others after us, so the first host frees what this run had there, once all have read the result.
    private void leaveTogether(WordCountStore.Place place) {
        try (Rendezvous rendezvous = rendezvous()) {
            rendezvous.barrier("wordcount/counted/" + options.run(), options.hosts(), STALL_PATIENCE);
        }
        if (options.host() == 1) {
            WordCountStore.destroy(place);
        }
    }

    private static String addressOf(ChildProcess node) throws InterruptedException {
        String greeting = node.awaitFirstLine(START_PATIENCE);
        System.out.println(greeting + ", process " + node.pid());
        return NodeProcess.addressIn(greeting);
    }

    private void startWorkers(WordCountStore.Place place) throws IOException {
        String mainClass = WordCount.class.getName();
        for (int i = 1; i <= options.consumers(); i++) {
            int number = firstConsumer() + i;
            List<String> arguments = new ArrayList<>(List.of("--consume"));
            arguments.addAll(place.arguments());
            arguments.add(String.valueOf(number));
            consumers.add(start("consumer " + number, mainClass, arguments));
        }
        int shares = options.hosts() * options.producers();
        for (int i = 0; i < options.producers(); i++) {
            int share = (options.host() - 1) * options.producers() + i;
            List<String> arguments = new ArrayList<>(List.of("--produce"));
            arguments.addAll(place.arguments());
            arguments.addAll(List.of(String.valueOf(share), String.valueOf(shares), options.encoding()));
            options.files().forEach(file -> arguments.add(file.toString()));
            producers.add(start("producer " + (share + 1), mainClass, arguments));
        }
        Stream.concat(producers.stream(), consumers.stream())
                .forEach(worker -> System.out.println(worker.name() + ": process " + worker.pid()));
    }

    /// How many consumers the hosts before this one have.
    private int firstConsumer() {
        return (options.host() - 1) * options.consumers();
    }

    /// Whether the consumer of that number, of whatever host, is one of ours that was killed.
    private boolean isMourned(int number) {
        int index = number - firstConsumer() - 1;
        return index >= 0 && index < consumers.size() && mourned.contains(consumers.get(index));
    }

    /// Returns when every chunk is counted.
    private Progress watch(WordCountStore store) throws InterruptedException {
        Progress progress = new Progress(chunks);
        long movedNanos = System.nanoTime();
        boolean killed = false;
        while (!progress.isComplete()) {
            TimeUnit.NANOSECONDS.sleep((options.killConsumer() && !killed ? AIMING_TICK : TICK).toNanos());
            requireWorkers(progress);
            if (progress.update(store)) {
                movedNanos = System.nanoTime();
            } else if (System.nanoTime() - movedNanos > STALL_PATIENCE.toNanos()) {
                throw new IllegalStateException("no chunk was counted for " + STALL_PATIENCE.toSeconds() + " s: "
                        + processes.stream().map(ChildProcess::describe).collect(Collectors.joining("; ")));
            }
            if (!killed && progress.isHalfWay()) {
                killWhatWasAsked(store, progress);
                killed = true;
            }
        }
        progress.say(progress.toString());
        return progress;
    }

    private void killWhatWasAsked(WordCountStore store, Progress progress) throws InterruptedException {
        if (options.killConsumer()) {
            consumers.getLast().killAndWait();
            mournIfKilled(consumers.getLast(), progress);
        }
        if (options.killNode() && durable != null) {
            ChildProcess leader = durable.killLeader(store.session(), WordCountStore.TALLIES_GROUP);
            progress.say(leader.describe() + " while it led the map of the words, at " + progress);
        }
    }

    private void mournIfKilled(ChildProcess consumer, Progress progress) {
        if (consumer.wasKilled() && mourned.add(consumer)) {
            progress.say(consumer.describe() + "; what it held is delivered again after " + WordCountStore.VISIBILITY.toSeconds() + " s");
        }
    }

    /// Checks that those are alive that are needed: the node, the producers until they are done, one consumer at least.
    private void requireWorkers(Progress progress) {
        if (durable != null) {
            durable.requireMajority();
        }
        for (ChildProcess node : nodes) {
            if (!node.isAlive()) {
                throw new IllegalStateException(node.describe() + ", and the memory went with it");
            }
        }
        for (ChildProcess producer : producers) {
            if (!producer.isAlive() && !producer.hasSucceeded()) {
                throw new IllegalStateException(producer.describe() + " before all its chunks were on the queue");
            }
        }
        for (ChildProcess consumer : consumers) {
            mournIfKilled(consumer, progress);
            if (!consumer.isAlive() && !consumer.wasKilled()) {
                throw new IllegalStateException(consumer.describe() + " before all chunks were counted");
            }
        }
        if (mourned.size() == consumers.size()) {
            throw new IllegalStateException("no consumer is left");
        }
    }

    /// A slow consumer may still be at chunks that others have counted meanwhile. The result needs nothing of it.
    private void stopConsumers(Progress progress) throws InterruptedException {
        for (ChildProcess consumer : consumers) {
            if (consumer.isAlive() && !consumer.stop()) {
                progress.say(consumer.name() + " did not stop in time, and was ended; all chunks had been counted before");
            }
        }
    }

    /// Prints the result, and compares it word by word with `expected`.
    private int report(Map<String, Long> expected, WordCountStore store, Progress progress) {
        Map<String, Long> counts = new HashMap<>();
        store.tallies().forEach((word, tally) -> counts.put(word, tally.count()));
        System.out.println();
        counts.entrySet().stream().sorted(Map.Entry.<String, Long>comparingByValue().reversed()).limit(WORDS_SHOWN)
                .forEach(entry -> System.out.printf(Locale.ROOT, "%,12d  %s%n", entry.getValue(), entry.getKey()));
        System.out.println();
        progress.chunksByConsumer().forEach((consumer, number) -> System.out.printf(Locale.ROOT, "consumer %d: %,d chunks%s%n",
                consumer, number, isMourned(consumer) ? ", then it was killed" : ""));
        System.out.printf(Locale.ROOT, "%,d words, %,d different ones%n", sum(counts), counts.size());
        if (store.session().isOfCluster()) {
            store.session().usage().forEach(usage -> System.out.printf(Locale.ROOT, "node %d has %,d KiB of the structures%n",
                    usage.node(), usage.heapBytes() >> 10));
        }
        if (counts.equals(expected)) {
            System.out.println("Every count equals that of a local count: no chunk was lost, none was counted twice.");
            return 0;
        }
        Set<String> words = new TreeSet<>(expected.keySet());
        words.addAll(counts.keySet());
        words.removeIf(word -> Objects.equals(counts.get(word), expected.get(word)));
        System.out.printf(Locale.ROOT, "WRONG: a local count has %,d words, %,d different ones; %,d counts differ:%n",
                sum(expected), expected.size(), words.size());
        words.stream().limit(WORDS_SHOWN).forEach(word -> System.out.printf(Locale.ROOT, "  %s: %d, should be %d%n", word,
                counts.getOrDefault(word, 0L), expected.getOrDefault(word, 0L)));
        return 1;
    }

    private static long sum(Map<String, Long> counts) {
        return counts.values().stream().mapToLong(Long::longValue).sum();
    }
}
