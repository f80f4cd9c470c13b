package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.LeaseWork;
import io.leasehold.benchmarks.process.Child;
import io.leasehold.benchmarks.process.JavaServer;
import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.report.Cell;
import io.leasehold.benchmarks.report.Metric;
import io.leasehold.benchmarks.report.Results;
import io.leasehold.benchmarks.report.Trial;
import io.leasehold.benchmarks.subject.LeaseholdConnector;
import io.leasehold.benchmarks.subject.NodeMemory;
import io.leasehold.benchmarks.subject.NodeServer;
import io.leasehold.benchmarks.subject.Peer;
import io.leasehold.benchmarks.subject.RingEcho;
import io.leasehold.benchmarks.subject.RpcConnector;
import io.leasehold.benchmarks.subject.ServerMain;
import io.leasehold.benchmarks.worker.RunLeases;
import io.leasehold.benchmarks.worker.RunRegistrations;
import io.leasehold.benchmarks.worker.RunRing;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Protection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// What protection costs.
@Command(name = "protection", mixinStandardHelpOptions = true,
        description = "what leases cost: none, on structures, on blocks, on windows or on regions; READs beside bare rings; grants "
                + "beside registration; a message for each operation instead; and two serverless applications")
public final class ProtectionCommand implements Callable<Integer> {
    private static final String RING = "bare ring";
    private static final String LEASE = "lease";
    private static final String REGION = "lease on a region";
    private static final String REGISTRATION = "bare registration";
    private static final String RPC = "rpc";
    /// Many and short: two protections can differ by less than the machine's speed does from one second to the next.
    private static final int ROUNDS = 20;
    private static final long LOADER_MEGABYTES = 1024;
    private static final List<LeaseWork> TRANSFERS = List.of(LeaseWork.READ, LeaseWork.READS_64);
    private static final List<LeaseWork> LEASES = List.of(LeaseWork.READ, LeaseWork.READS_64, LeaseWork.COMPARE_AND_SWAP,
            LeaseWork.EXTEND, LeaseWork.GRANT, LeaseWork.GRANTS_64);

    @Mixin
    private final RunOptions run = new RunOptions(ROUNDS);

    @Mixin
    private final WorkloadOptions workloads =
            new WorkloadOptions(List.of(64, 4096), List.of(WorkloadOptions.Mode.SYNC, WorkloadOptions.Mode.WINDOW));

    /// What can be measured apart from the rest.
    enum Part {
        /// Maps without leases, and with leases on structures and on blocks.
        MAPS,
        /// Single operations under leases, beside bare rings.
        LEASES,
        /// The same on a node whose leases rest on memory regions, and bare registration.
        REGIONS,
        /// Maps behind a message for each operation.
        RPC,
        /// The serverless applications without leases, on windows, on regions and by calls.
        APPLICATIONS
    }

    @Option(names = "--parts", split = ",", paramLabel = "PART", description = "${COMPLETION-CANDIDATES} (default: all)")
    private Set<Part> parts = EnumSet.allOf(Part.class);

    @Option(names = "--protections", split = ",", paramLabel = "WHAT", description = "of maps: ${COMPLETION-CANDIDATES} (default: all)")
    private Set<Protection> protections = EnumSet.allOf(Protection.class);

    @Option(names = "--link", paramLabel = "LINK", description = "SHARED_MEMORY or TCP (default: ${DEFAULT-VALUE})",
            defaultValue = "SHARED_MEMORY")
    private Link link = Link.SHARED_MEMORY;

    @Override
    public Integer call() throws Exception {
        return run.measure("protection", this::prepare, (results, subject) -> cell -> rival(results, subject, cell),
                ProtectionCommand::bars);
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
        long megabytes = NodeMemory.megabytes(workloads.values(), workloads.entries(), Protection.values().length,
                parts.contains(Part.REGIONS) ? 2 : 1, (protections.size() + onRegions().size()) * workloads.cacheMegabytes());
        NodeServer windows = setup.resources().add(NodeServer.startForBlocks(setup.servers(), megabytes));
        setup.out().println(windows.settings() + ", link " + link + "; expiry is on; one process of clients for each protection");
        List<Trial> trials = new ArrayList<>();
        if (parts.contains(Part.LEASES)) {
            Worker worker = setup.worker("leases", windows.connector(link, Protection.STRUCTURE, 0));
            addLeases(LEASE, worker, trials);
            addRings(setup, worker, trials);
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
        return trials;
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
        Child echo = setup.resources().add(Child.java("ring-echo", setup.servers(), List.of("-Xmx64m"), RingEcho.class,
                List.of(file.toString())));
        echo.awaitOutput();
        for (LeaseWork work : TRANSFERS) {
            trials.add(new Trial(RING, cell(work),
                    (nanos, sink) -> worker.perform(new RunRing(file.toString(), work.count(), nanos)).report(true, sink)));
        }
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

    private static List<Bar> bars(Results results) {
        List<Cell> maps = results.cellsWith("map");
        List<Cell> large = results.cellsWith("map", "4096 B");
        String none = subject(Protection.NONE);
        return List.of(
                Bar.atLeast("STRUCTURE costs at most 2.4 % of NONE's throughput: 0.976 of it at least", 0.976, maps,
                        cell -> results.advantage(subject(Protection.STRUCTURE), none, cell, Metric.RATE)),
                Bar.atLeast("BLOCK with 4 KiB values costs at most 27.7 %: 0.723 of NONE's throughput at least", 0.723, large,
                        cell -> results.advantage(subject(Protection.BLOCK), none, cell, Metric.RATE)),
                Bar.atMost("READ through a lease: at most 1.25 times the bare ring's round trip", 1.25, List.of(cell(LeaseWork.READ)),
                        cell -> results.advantage(RING, LEASE, cell, Metric.P50)),
                Bar.atMost("batch of 64 READs: at most 1.5 times the bare ring's time", 1.5, List.of(cell(LeaseWork.READS_64)),
                        cell -> results.advantage(RING, LEASE, cell, Metric.RATE)),
                Bar.atLeast("grant + relinquish in batches: 20 times leases that are registered and deregistered as regions", 20,
                        List.of(cell(LeaseWork.GRANTS_64)), cell -> results.advantage(LEASE, REGION, cell, Metric.RATE)),
                Bar.atLeast("grant + relinquish in batches: 20 times bare region registration + deregistration", 20,
                        List.of(cell(LeaseWork.GRANTS_64)), cell -> results.advantage(LEASE, REGISTRATION, cell, Metric.RATE)),
                Bar.atMost("extend: at most the price of one CAS", 1, List.of(cell(LeaseWork.EXTEND)),
                        cell -> results.ratio(LEASE, cell, LEASE, cell(LeaseWork.COMPARE_AND_SWAP), Metric.P50)));
    }
}
