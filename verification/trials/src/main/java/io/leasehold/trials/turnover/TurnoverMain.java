package io.leasehold.trials.turnover;

import com.google.common.base.Splitter;
import com.google.common.base.Verify;
import io.leasehold.lease.NameEntry;
import io.leasehold.lease.Session;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.Members;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.trials.driver.Clients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/// Keeps a cluster under load while `test-cluster/turnover.sh` replaces its nodes. No node fails, so no operation may.
///
/// The arguments are the addresses of the first nodes, and `--durable` if they are. It answers each line of its input with one line:
/// `progress` when all threads have worked on, and `verify ADDRESSES` when it has stopped them and found everything as it should be. Only
/// the new client of that check gets those addresses.
public final class TurnoverMain {
    private static final String VERIFY = "verify ";
    private static final int THREADS = 4;
    private static final int PROGRESS_STEPS = 30;
    private static final int KEYS_PER_THREAD = 10_000;
    private static final int IDLE_KEYS = 2_000;
    private static final int REPLICAS = 3;
    private static final int PARTITIONS = 15;
    private static final double DEVIATION_MAX = 0.25;
    /// The heap whose suffix is all zeros has a copy of the table.
    private static final Pattern PARTITION = Pattern.compile(".*~(?!0{16})\\p{XDigit}{16}");

    private final boolean isDurable;
    private final RemoteHashMap<Integer, String> busy;
    /// Of another map, since a client's handles of one map share what they know.
    private final RemoteHashMap<Integer, String> idle;
    private final List<MapLedger> busyLedgers = new ArrayList<>();
    private final List<MapLedger> idleLedgers;
    private final Optional<SequenceLedger> sequence;
    private final Clients clients;

    private TurnoverMain(Leasehold client, boolean isDurable, SplittableRandom random) {
        this.isDurable = isDurable;
        busy = open(client, "busy");
        idle = open(client, "idle");
        idleLedgers = List.of(new MapLedger(idle, 0, IDLE_KEYS, random.split()));
        for (int i = 0; i < THREADS; i++) {
            busyLedgers.add(new MapLedger(busy, i * KEYS_PER_THREAD, KEYS_PER_THREAD, random.split()));
        }
        sequence = isDurable ? Optional.of(new SequenceLedger(client, REPLICAS)) : Optional.empty();
        List<BooleanSupplier> steps = new ArrayList<>();
        busyLedgers.forEach(ledger -> steps.add(ledger::step));
        sequence.ifPresent(ledger -> steps.add(ledger::step));
        clients = new Clients(steps, Duration.ofMillis(2), Duration.ofMinutes(2));
    }

    /// Ends with an exception unless the trial holds.
    public static void main(String[] arguments) {
        try (Leasehold client = Leasehold.connect(arguments[0])) {
            TurnoverMain trial = new TurnoverMain(client, List.of(arguments).contains("--durable"), new SplittableRandom());
            for (String line = IO.readln(); line != null; line = IO.readln()) {
                IO.println(line.startsWith(VERIFY) ? trial.verify(line.substring(VERIFY.length())) : trial.awaitProgress());
            }
        }
    }

    private RemoteHashMap<Integer, String> open(Leasehold client, String name) {
        MapBuilder<Integer, String> builder = client.map(name, Codec.INT, Codec.UTF_8);
        return (isDurable ? builder.replicas(REPLICAS).partitions(PARTITIONS) : builder).open();
    }

    private String awaitProgress() {
        clients.awaitProgress(PROGRESS_STEPS);
        return clients.takeSummary();
    }

    private String verify(String addresses) {
        clients.finish();
        MapLedger.verifyAll(busy, busyLedgers);
        MapLedger.verifyAll(idle, idleLedgers);
        try (Leasehold newcomer = Leasehold.connect(addresses)) {
            MapLedger.verifyAll(open(newcomer, "busy"), busyLedgers);
            MapLedger.verifyAll(open(newcomer, "idle"), idleLedgers);
            sequence.ifPresent(ledger -> ledger.verifyThrough(newcomer));

            Map<Integer, Long> loads = loads(newcomer);
            double mean = loads.values().stream().mapToLong(Long::longValue).average().orElseThrow();
            Verify.verify(loads.size() == Splitter.on(',').splitToList(addresses).size(), "the cluster has the nodes %s", loads.keySet());
            Verify.verify(mean > 0 && loads.values().stream().allMatch(bytes -> Math.abs(bytes - mean) <= DEVIATION_MAX * mean),
                    "a node is more than a quarter from the mean; bytes by node: %s", loads);
            return "nothing is lost; bytes by node: " + loads;
        }
    }

    private Map<Integer, Long> loads(Leasehold client) {
        Map<Integer, Long> loads = new TreeMap<>();
        if (isDurable) {
            for (Members.Member member : client.members().list()) {
                loads.put(member.node(), member.replicas().stream().mapToLong(Members.Replica::storedBytes).sum());
            }
        } else {
            client.session().nodes().forEach(node -> loads.put(node, storedBytes(client.session().on(node))));
        }
        return loads;
    }

    /// Reads a node's partitions. The size of their heaps says little, because chunks double and hold overwritten blocks.
    private static long storedBytes(Session node) {
        return node.names().stream().map(NameEntry::name).filter(PARTITION.asMatchPredicate()).mapToLong(name -> {
            try (RemoteHashMap<Integer, String> partition = RemoteHashMap.open(node, name, Codec.INT, Codec.UTF_8)) {
                return partition.values().stream().mapToLong(value -> Integer.BYTES + value.length()).sum();
            }
        }).sum();
    }
}
