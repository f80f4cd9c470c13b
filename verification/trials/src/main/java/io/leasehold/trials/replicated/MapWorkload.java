package io.leasehold.trials.replicated;

import static io.leasehold.testkit.history.Operation.NONE;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.testkit.history.History;
import io.leasehold.testkit.history.Linearizability;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Operation.Kind;
import io.leasehold.testkit.history.Specification;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Reads and writes of a few keys, whose history must be linearizable. Each round has keys of its own, which bounds the search.
final class MapWorkload implements Workload {
    private static final int KEYS = 3;
    /// Shorter than a fail-over, so that the first writer has operations with an unknown outcome.
    private static final Duration IMPATIENT = Duration.ofSeconds(1);
    private static final List<Kind> WRITER = List.of(Kind.GET, Kind.GET, Kind.PUT, Kind.PUT, Kind.PUT_IF_ABSENT, Kind.REPLACE,
            Kind.REPLACE_IF, Kind.REPLACE_IF, Kind.REMOVE, Kind.REMOVE_IF);
    /// A writer waits during a fail-over, which is when a read could be stale. So every other client only reads.
    private static final List<Kind> READER = List.of(Kind.GET);

    private final List<RemoteHashMap<String, Long>> maps;
    private final SplittableRandom seeds;
    private final Report report;
    private final AtomicLong values = new AtomicLong();
    /// What decides the values of earlier rounds' keys: the last read of each as a write, and the writes that may yet take effect.
    private final List<Operation> settled = new ArrayList<>();
    private History history = new History();
    private List<String> keys = List.of();

    MapWorkload(TestCluster nodes, int clients, SplittableRandom seeds, Report report) {
        this.seeds = seeds;
        this.report = report;
        nodes.connect().map("map", Codec.UTF_8, Codec.LONG).timeout(TestCluster.LONG).replicasOn(nodes.all()).open().close();
        maps = IntStream.range(0, clients).mapToObj(client -> open(nodes.connect(), client == 0 ? IMPATIENT : TestCluster.LONG))
                .toList();
    }

    /// On a busy machine, opening can take longer than a short timeout.
    private static RemoteHashMap<String, Long> open(Leasehold client, Duration timeout) {
        for (long spentMillis = 0; ; spentMillis += timeout.toMillis()) {
            try {
                return client.map("map", Codec.UTF_8, Codec.LONG).timeout(timeout).open();
            } catch (NodeUnavailableException | OutcomeUnknownException e) {
                if (spentMillis + timeout.toMillis() >= TestCluster.LONG.toMillis()) {
                    throw e;
                }
            }
        }
    }

    @Override
    public List<Step> begin(int round) {
        history = new History();
        keys = IntStream.range(0, KEYS).mapToObj(key -> round + "/" + key).toList();
        return IntStream.range(0, maps.size()).<Step>mapToObj(Client::new).toList();
    }

    private final class Client implements Step {
        private final int number;
        private final History.Log log;
        private final SplittableRandom random = seeds.split();
        /// The last value that it has met at each key, which gives its conditional writes a chance.
        private final long[] met = new long[KEYS];

        Client(int number) {
            this.number = number;
            log = history.log(number);
        }

        @Override
        public boolean take() {
            List<Kind> kinds = number % 2 == 0 ? WRITER : READER;
            Kind kind = kinds.get(random.nextInt(kinds.size()));
            int key = random.nextInt(KEYS);
            long fresh = values.incrementAndGet();
            long argument = kind == Kind.REPLACE_IF || kind == Kind.REMOVE_IF ? met[key] : fresh;
            long invokedNanos = log.now();
            try {
                long result = call(maps.get(number), kind, keys.get(key), argument, fresh);
                log.returned(kind, keys.get(key), argument, fresh, result, invokedNanos);
                met[key] = kind == Kind.GET && result != NONE ? result : fresh;
                return true;
            } catch (NodeUnavailableException | OutcomeUnknownException e) {
                if (number != 0) {
                    throw e;
                }
                if (kind != Kind.GET && e.effect() == LeaseException.Effect.UNKNOWN) {
                    log.pending(kind, keys.get(key), argument, fresh, invokedNanos);
                }
                return false;
            }
        }
    }

    private static long call(RemoteHashMap<String, Long> map, Kind kind, String key, long argument, long second) {
        return switch (kind) {
            case GET -> orNone(map.get(key));
            case PUT -> orNone(map.put(key, argument));
            case PUT_IF_ABSENT -> orNone(map.putIfAbsent(key, argument));
            case REPLACE -> orNone(map.replace(key, argument));
            case REPLACE_IF -> map.replace(key, argument, second) ? 1 : 0;
            case REMOVE -> orNone(map.remove(key));
            case REMOVE_IF -> map.remove(key, argument) ? 1 : 0;
            default -> throw new IllegalArgumentException("no client calls " + kind);
        };
    }

    private static long orNone(@Nullable Long value) {
        return value == null ? NONE : value;
    }

    private Operation read(String key) {
        long invokedNanos = System.nanoTime();
        long value = orNone(maps.getLast().get(key));
        return new Operation(maps.size(), Kind.GET, key, NONE, NONE, value, invokedNanos, System.nanoTime());
    }

    @Override
    public void check() {
        List<Operation> operations = history.operations();
        List<Operation> reads = keys.stream().map(this::read).toList();
        operations.addAll(reads);
        Linearizability.checkEach(operations, Specification.MAP_ENTRY);
        reads.forEach(read -> settled.add(new Operation(read.client(), Kind.SET, read.object(), read.result(), NONE, NONE,
                read.invokedNanos(), read.returnedNanos())));
        operations.stream().filter(Operation::isPending).forEach(settled::add);
        report.reads += operations.stream().filter(operation -> operation.kind() == Kind.GET).count();
        report.writes += operations.stream().filter(operation -> operation.kind() != Kind.GET && !operation.isPending()).count();
        report.unknown += operations.stream().filter(Operation::isPending).count();
    }

    /// Checks that the keys of all rounds have kept their values through the later ones.
    @Override
    public void checkAllRounds() {
        List<Operation> operations = new ArrayList<>(settled);
        settled.stream().map(Operation::object).distinct().map(this::read).forEach(operations::add);
        Linearizability.checkEach(operations, Specification.MAP_ENTRY);
    }
}
