package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.LeaseWork;
import io.leasehold.benchmarks.process.JavaServer;
import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.subject.LeaseholdConnector;
import io.leasehold.benchmarks.subject.NodeMemory;
import io.leasehold.benchmarks.subject.NodeServer;
import io.leasehold.benchmarks.subject.Peer;
import io.leasehold.benchmarks.subject.RingEcho;
import io.leasehold.benchmarks.subject.RpcConnector;
import io.leasehold.benchmarks.subject.ServerMain;
import io.leasehold.benchmarks.worker.RunApplication.Application;
import io.leasehold.benchmarks.worker.RunBareRequests;
import io.leasehold.benchmarks.worker.RunLeases;
import io.leasehold.benchmarks.worker.RunRegistrations;
import io.leasehold.benchmarks.worker.RunRing;
import io.leasehold.benchmarks.worker.RunTenants;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Mix;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.structures.Protection;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Ratio;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Trial;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// What protection costs.
@Command(name = "protection", mixinStandardHelpOptions = true,
        description = "what leases cost: none, on structures, on blocks, on windows or on regions; READs beside bare rings; grants "
                + "beside registration; a message for each operation instead; two serverless applications; queries; and the tenants of "
                + "Patronus's hash table")
public final class ProtectionCommand implements Callable<Integer> {
    private static final String RING = "bare ring";
    private static final String LEASE = "lease";
    private static final String REGION = "lease on a region";
    private static final String REGISTRATION = "bare registration";
    private static final String RPC = "rpc";
    private static final String BARE_REQUEST = "bare request";
    private static final Cell REQUEST = Cell.of("lease", "control", "request and response");
    private static final int LEASE_HEAP_BYTES = 128;
    /// Many and short: two protections can differ by less than the machine's speed does from one second to the next.
    private static final int ROUNDS = 20;
    private static final long LOADER_MEGABYTES = 1024;
    private static final long MEGABYTES_WITHOUT_MAPS = 16;
    private static final long TENANTS_MEGABYTES = 320;
    private static final List<LeaseWork> TRANSFERS = List.of(LeaseWork.READ, LeaseWork.READS_64);
    private static final List<LeaseWork> LEASES = List.of(LeaseWork.READ, LeaseWork.READS_64, LeaseWork.COMPARE_AND_SWAP,
            LeaseWork.EXTEND, LeaseWork.GRANT, LeaseWork.GRANT_CARRYING, LeaseWork.GRANTS_64);

    @Mixin
    private final RunOptions run = new RunOptions(ROUNDS);

    @Mixin
    private final WorkloadOptions workloads =
            new WorkloadOptions(List.of(64, 4096), List.of(WorkloadOptions.Mode.SYNC, WorkloadOptions.Mode.WINDOW));

    /// What can be measured apart from the rest.
    enum Part {
        /// Maps without leases, and with leases on structures and on blocks.
        MAPS,
        /// Single operations under leases, beside bare rings and bare requests; and the heap that a lease takes.
        LEASES,
        /// The same on a node whose leases rest on memory regions, and bare registration.
        REGIONS,
        /// Maps behind a message for each operation.
        RPC,
        /// The serverless applications and the queries over records, without leases, on windows, on regions and by calls.
        APPLICATIONS,
        /// Patronus's configuration of its hash table, without leases and on windows.
        TENANTS
    }

    @Option(names = "--parts", split = ",", paramLabel = "PART", description = "${COMPLETION-CANDIDATES} (default: all)")
    private Set<Part> parts = EnumSet.allOf(Part.class);

    @Option(names = "--protections", split = ",", paramLabel = "WHAT", description = "of maps: ${COMPLETION-CANDIDATES} (default: all)")
    private Set<Protection> protections = EnumSet.allOf(Protection.class);

    @Option(names = "--link", paramLabel = "LINK", description = "SHARED_MEMORY or TCP (default: ${DEFAULT-VALUE})",
            defaultValue = "SHARED_MEMORY")
    private Link link = Link.SHARED_MEMORY;

    private OptionalDouble leaseHeapBytes = OptionalDouble.empty();

    @Override
    public Integer call() throws Exception {
        return run.measure("protection", this::prepare, (results, subject) -> cell -> rival(results, subject, cell),
                this::bars);
    }

    private static String subject(Protection protection) {
        return protection.name().toLowerCase(Locale.ROOT);
    }

    private static Optional<String> rival(Results results, String subject, Cell cell) {
        return results.subjects(cell).stream().filter(other -> !other.equals(subject))
                .filter(other -> other.equals(subject(Protection.NONE)) || other.equals(RING) || other.equals(REGION)).findFirst();
    }

    private List<Trial> prepare(RunOptions.Setup setup) throws Exception {
        // A node is as large whichever protections are named: what leases cost depends on how soon it runs short of memory.
        long megabytes = !parts.contains(Part.MAPS) ? MEGABYTES_WITHOUT_MAPS
                : NodeMemory.megabytes(workloads.values(), workloads.entries(), Protection.values().length,
                        parts.contains(Part.REGIONS) ? 2 : 1, (protections.size() + onRegions().size()) * workloads.cacheMegabytes());
        NodeServer windows = setup.resources().add(NodeServer.startForBlocks(setup.servers(), megabytes));
        setup.out().println(windows.settings() + ", link " + link + "; expiry is on; one process of clients for each protection");
        List<Trial> trials = new ArrayList<>();
        if (parts.contains(Part.LEASES)) {
            Worker worker = setup.worker("leases", windows.connector(link, Protection.STRUCTURE, 0));
            addLeases(LEASE, worker, trials);
            addRings(setup, worker, trials);
            addBareRequests(setup, trials);
            leaseHeapBytes = OptionalDouble.of(LeaseHeap.bytesEach(setup, link));
        }
        if (parts.contains(Part.MAPS)) {
            for (Protection protection : protections) {
                addMaps(setup, windows, subject(protection), protection, trials);
            }
        }
        if (parts.contains(Part.REGIONS)) {
            addRegions(setup, megabytes, trials);
        }
        if (parts.contains(Part.RPC)) {
            addRpc(setup, trials);
        }
        if (parts.contains(Part.APPLICATIONS)) {
            trials.addAll(ApplicationTrials.of(setup, subject(Protection.NONE), link));
        }
        if (parts.contains(Part.TENANTS)) {
            addTenants(setup, trials);
        }
        return trials.stream().map(trial -> trial.inStage(stage(trial.cell()))).toList();
    }

    /// A map that waits for seconds between its turns gives up its leases and is compacted, on the cores of whatever is measured then. So
    /// the maps come last, one length of values after the other.
    private int stage(Cell cell) {
        return workloads.values().stream().filter(bytes -> cell.parts().contains(bytes + " B")).findAny().orElse(0);
    }

    private static Cell tenants(boolean writes) {
        return Cell.of("tenants", "32 in flight", writes ? "half updates" : "reads");
    }

    private void addTenants(RunOptions.Setup setup, List<Trial> trials) throws Exception {
        NodeServer node = setup.resources().add(NodeServer.startForBlocks(setup.servers(), TENANTS_MEGABYTES));
        for (boolean isProtected : List.of(false, true)) {
            Worker worker = setup.worker("tenants-" + isProtected, node.connector(link, Protection.STRUCTURE, 0));
            for (boolean writes : List.of(false, true)) {
                trials.add(new Trial(isProtected ? ApplicationTrials.ON_WINDOWS : subject(Protection.NONE), tenants(writes),
                        (nanos, sink) -> worker.perform(new RunTenants(isProtected, writes, nanos)).report(true, sink)));
            }
        }
    }

    private void addRegions(RunOptions.Setup setup, long megabytes, List<Trial> trials) throws Exception {
        NodeServer node = setup.resources().add(NodeServer.startWithRegions(setup.servers(), megabytes));
        setup.out().println("another node whose leases rest on memory regions, which this provider registers without a system call");
        Worker worker = setup.worker("leases-on-regions", node.connector(link, Protection.STRUCTURE, 0));
        addLeases(REGION, worker, trials);
        for (LeaseWork work : List.of(LeaseWork.GRANT, LeaseWork.GRANTS_64)) {
            trials.add(new Trial(REGISTRATION, cell(work),
                    (nanos, sink) -> worker.perform(new RunRegistrations(work.count(), nanos)).report(true, sink)));
        }
        for (Protection protection : onRegions()) {
            addMaps(setup, node, subject(protection) + " on regions", protection, trials);
        }
    }

    /// The protections of maps that are measured on regions too.
    private List<Protection> onRegions() {
        return parts.contains(Part.MAPS) && parts.contains(Part.REGIONS)
                ? protections.stream().filter(protection -> protection != Protection.NONE).toList() : List.of();
    }

    /// Maps under one protection, with a process of clients of its own. Another one fills them: in one that had, reads were up to a third
    /// slower.
    private void addMaps(RunOptions.Setup setup, NodeServer node, String subject, Protection protection, List<Trial> trials)
            throws Exception {
        LeaseholdConnector connector = node.connector(link, protection, workloads.cacheEntries()).oneSided();
        try (Worker loader = Worker.start("loader", setup.clients(), LOADER_MEGABYTES, connector.loader())) {
            new MapTrials(subject, List.of(loader)).load(workloads.values(), workloads.entries(), setup);
        }
        Worker worker = setup.worker(subject.replace(' ', '-'), workloads.cacheMegabytes(), connector);
        MapTrials maps = new MapTrials(subject, List.of(worker));
        trials.addAll(maps.trials(workloads.workloads(), workloads.modes()));
    }

    private static Cell cell(LeaseWork work) {
        return Cell.of("lease", TRANSFERS.contains(work) ? "transfer" : "control", work.title());
    }

    private static void addLeases(String subject, Worker worker, List<Trial> trials) {
        for (LeaseWork work : LEASES) {
            trials.add(new Trial(subject, cell(work), (nanos, sink) -> worker.perform(new RunLeases(work, nanos)).report(true, sink)));
        }
    }

    /// Rings that carry as much as leases do.
    private static void addRings(RunOptions.Setup setup, Worker worker, List<Trial> trials) throws Exception {
        Path file = setup.clients().sharedFile("ring");
        Child echo = setup.resources().add(setup.servers().start("ring-echo",
                Jvm.of(RingEcho.class).options("-Xmx64m").arguments(file.toString()).command()));
        echo.readLine();
        for (LeaseWork work : TRANSFERS) {
            trials.add(new Trial(RING, cell(work),
                    (nanos, sink) -> worker.perform(new RunRing(file.toString(), work.count(), nanos)).report(true, sink)));
        }
    }

    private void addBareRequests(RunOptions.Setup setup, List<Trial> trials) throws Exception {
        JavaServer server = setup.resources().add(JavaServer.start("echo", setup.servers(), List.of("-Xmx64m"), ServerMain.class,
                List.of("rpc")));
        Worker worker = setup.worker("bare-requests", new RpcConnector(server.address(), link));
        trials.add(new Trial(BARE_REQUEST, REQUEST, (nanos, sink) -> worker.perform(new RunBareRequests(nanos)).report(true, sink)));
    }

    /// A message for each operation, answered by the server's CPU. A server has one map, so there is one for each length of values.
    private void addRpc(RunOptions.Setup setup, List<Trial> trials) throws Exception {
        for (int bytes : workloads.values()) {
            JavaServer server = setup.resources().add(JavaServer.start("rpc-server-" + bytes, setup.servers(), Peer.serverOptions(),
                    ServerMain.class, List.of("rpc")));
            Worker worker = setup.worker("rpc-" + bytes, new RpcConnector(server.address(), link));
            MapTrials maps = new MapTrials(RPC, List.of(worker));
            maps.load(List.of(bytes), workloads.entries(), setup);
            List<Workload> some = workloads.workloads().stream().filter(workload -> workload.valueBytes() == bytes).toList();
            trials.addAll(maps.trials(some, workloads.modes()));
        }
    }

    private List<Bar> bars(Results results) {
        List<Cell> large = Stream.of(Mix.A, Mix.C).flatMap(mix -> results.cellsWith("map", "4096 B", mix.name()).stream()).toList();
        String none = subject(Protection.NONE);
        Cell read = cell(LeaseWork.READ);
        Cell payroll = ApplicationTrials.cell(Application.PAYROLL);
        Cell queries = ApplicationTrials.cell(Application.QUERIES);
        Cell grants = cell(LeaseWork.GRANTS_64);
        return List.of(
                Bar.atLeast("STRUCTURE to NONE, 4 KiB, reads and half updates: at least 0.9 (goal 0.976)", 0.9, large,
                        cell -> results.advantage(subject(Protection.STRUCTURE), none, cell, Metric.RATE)),
                Bar.atLeast("BLOCK to NONE, the same: at least 0.5 (goal 0.723)", 0.5, large,
                        cell -> results.advantage(subject(Protection.BLOCK), none, cell, Metric.RATE)),
                Bar.atLeast("Patronus's configuration to no protection: at least 0.723", 0.723, List.of(tenants(false), tenants(true)),
                        cell -> results.advantage(ApplicationTrials.ON_WINDOWS, none, cell, Metric.RATE)),
                Bar.atLeast("payroll on windows to no protection: at least 0.5 (goal 0.723)", 0.5, List.of(payroll),
                        cell -> results.advantage(ApplicationTrials.ON_WINDOWS, none, cell, Metric.RATE)),
                Bar.told("the same with a request for each grant and each release", payroll,
                        results.advantage(ApplicationTrials.ONE_BY_ONE, none, payroll, Metric.RATE)),
                Bar.told("queries on windows to no protection", queries,
                        results.advantage(ApplicationTrials.ON_WINDOWS, none, queries, Metric.RATE)),
                Bar.atMost("one grant with its release: at most 6 READs (goal 3)", 6, List.of(cell(LeaseWork.GRANT)),
                        cell -> results.ratio(LEASE, cell, LEASE, read, Metric.P50)),
                Bar.told("the same if the release travels with the next request", cell(LeaseWork.GRANT_CARRYING),
                        results.ratio(LEASE, cell(LeaseWork.GRANT_CARRYING), LEASE, read, Metric.P50)),
                Bar.told("one bare request with its response, in READs", REQUEST,
                        results.ratio(BARE_REQUEST, REQUEST, LEASE, read, Metric.P50)),
                Bar.atMost("grants in batches of 64: at most 1.5 READs for each lease (goal 1)", 1.5, List.of(grants),
                        cell -> results.ratio(LEASE, cell, LEASE, read, Metric.P50).map(ratio -> ratio.over(LeaseWork.GRANTS_64.count()))),
                Bar.atMost("READ through a lease: at most 1.5 times the bare ring's round trip (goal 1.25)", 1.5, List.of(read),
                        cell -> results.advantage(RING, LEASE, cell, Metric.P50)),
                Bar.atMost("heap at the node: at most " + LEASE_HEAP_BYTES + " B for a lease", LEASE_HEAP_BYTES,
                        List.of(Cell.of("lease", "node", "heap")),
                        _ -> leaseHeapBytes.stream().mapToObj(bytes -> new Ratio(bytes, bytes, bytes)).findAny()),
                Bar.atMost("batch of 64 READs: at most 1.5 times the bare ring's time", 1.5, List.of(cell(LeaseWork.READS_64)),
                        cell -> results.advantage(RING, LEASE, cell, Metric.RATE)),
                Bar.atMost("extend: at most the price of one CAS", 1, List.of(cell(LeaseWork.EXTEND)),
                        cell -> results.ratio(LEASE, cell, LEASE, cell(LeaseWork.COMPARE_AND_SWAP), Metric.P50)),
                // This fabric registers a region without pinning it, so only a device can judge these two.
                Bar.told("grants in batches on windows to those on regions", grants, results.advantage(LEASE, REGION, grants, Metric.RATE)),
                Bar.told("the same to bare registration", grants, results.advantage(LEASE, REGISTRATION, grants, Metric.RATE)));
    }
}
