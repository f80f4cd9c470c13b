package io.leasehold.trials.replicated;

import static io.leasehold.testkit.history.Operation.NONE;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.testkit.history.Linearizability;
import io.leasehold.testkit.history.Operation;
import io.leasehold.testkit.history.Operation.Kind;
import io.leasehold.testkit.history.Specification;
import io.leasehold.trials.driver.CallHistory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/// Reads and writes of a few keys, whose history must be linearizable. Each round has keys of its own, which bounds the search.
final class MapWorkload implements Workload {
    private static final int KEYS = 3;
    /// Shorter than a fail-over, so that the first writer has operations with an unknown outcome.
    private static final Duration IMPATIENT = Duration.ofSeconds(1);

    private final List<RemoteHashMap<String, Long>> maps;
    private final SplittableRandom seeds;
    private final Report report;
    /// What decides the values of earlier rounds' keys: the last read of each as a write, and the writes that may yet take effect.
    private final List<Operation> settled = new ArrayList<>();
    private final CallHistory history = new CallHistory(System::nanoTime, _ -> { });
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
        return Group.repeat("the map is open", () -> client.map("map", Codec.UTF_8, Codec.LONG).timeout(timeout).open());
    }

    @Override
    public List<BooleanSupplier> begin(int round) {
        history.clear();
        keys = IntStream.range(0, KEYS).mapToObj(key -> round + "/" + key).toList();
        return IntStream.range(0, maps.size()).mapToObj(client -> stepOf(client, seeds.split())).toList();
    }

    private BooleanSupplier stepOf(int client, SplittableRandom random) {
        // A writer waits during a fail-over, which is when a read could be stale. So every other client only reads.
        List<Kind> kinds = client % 2 == 0 ? CallHistory.MAP_CALLS : List.of(Kind.GET);
        return () -> {
            try {
                Kind kind = kinds.get(random.nextInt(kinds.size()));
                String key = keys.get(random.nextInt(KEYS));
                history.call(client, kind, key, CallHistory.on(maps.get(client), key));
                return true;
            } catch (NodeUnavailableException | OutcomeUnknownException e) {
                if (client != 0) {
                    throw e;
                }
                return false;
            }
        };
    }

    private void read(String key) {
        history.call(maps.size(), Kind.GET, key, CallHistory.on(maps.getLast(), key));
    }

    @Override
    public void check() {
        keys.forEach(this::read);
        List<Operation> operations = history.operations();
        List<Operation> reads = operations.stream().filter(operation -> operation.client() == maps.size()).toList();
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
        history.clear();
        settled.stream().map(Operation::object).distinct().forEach(this::read);
        settled.addAll(history.operations());
        Linearizability.checkEach(settled, Specification.MAP_ENTRY);
    }
}
