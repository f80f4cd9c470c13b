package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.subject.LuaScript;
import io.leasehold.benchmarks.subject.NodeServer;
import io.leasehold.benchmarks.worker.RunScan;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Protection;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Trial;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Measures what paging costs: scans of an arena beside READs under a lease, and Lua on an arena beside `lua5.4`.
@Command(name = "arena", mixinStandardHelpOptions = true,
        description = "sequential scans of an arena beside plain lease READs, and Lua scripts whose heap fits beside lua5.4")
public final class ArenaCommand implements Callable<Integer> {
    private static final String ARENA = "arena";
    private static final String READS = "lease READs";
    private static final String PLAIN_LUA = "lua5.4";
    private static final double SCAN_RATIO_MIN = 0.7;
    private static final double LUA_RATIO_MAX = 1.5;
    private static final List<Integer> CHUNK_KIBIBYTES = List.of(4, 64, 1024);
    private static final List<String> SCRIPTS = List.of("compute", "allocate");
    private static final int SPARE_MEBIBYTES = 64;

    enum Figure { SCAN, LUA }

    @Mixin
    private final RunOptions run = new RunOptions();

    @Option(names = "--figures", split = ",", paramLabel = "FIGURE", description = "what to measure (default: ${DEFAULT-VALUE})",
            defaultValue = "SCAN,LUA")
    private List<Figure> figures = List.of();

    @Option(names = "--links", split = ",", paramLabel = "LINK", description = "for scans: SHARED_MEMORY, TCP (default: ${DEFAULT-VALUE})",
            defaultValue = "SHARED_MEMORY,TCP")
    private List<Link> links = List.of();

    @Option(names = "--scan-mib", paramLabel = "N", description = "the size of the scanned memory (default: ${DEFAULT-VALUE})",
            defaultValue = "80")
    private int scanMebibytes;

    @Option(names = "--repeats", paramLabel = "N",
            description = "how often each script repeats its work of about 5 ms, whatever the turn (default: ${DEFAULT-VALUE})",
            defaultValue = "400")
    private int repeats;

    @Override
    public Integer call() throws Exception {
        return run.measure("arena", this::prepare,
                (_, subject) -> cell -> Optional.of(cell.parts().contains("scan") ? READS : PLAIN_LUA).filter(_ -> subject.equals(ARENA)),
                ArenaCommand::targets);
    }

    private static List<Bar> targets(Results results) {
        List<Bar> targets = new ArrayList<>();
        targets.add(Bar.atLeast("a sequential scan of an arena reaches " + SCAN_RATIO_MIN + " of plain lease READs", SCAN_RATIO_MIN,
                results.cellsWith("scan"), cell -> results.advantage(ARENA, READS, cell, Metric.RATE)));
        for (String script : SCRIPTS) {
            targets.add(Bar.atMost("the script '" + script + "' takes at most " + LUA_RATIO_MAX + " times as long as under lua5.4",
                    LUA_RATIO_MAX, results.cellsWith(script), cell -> results.ratio(ARENA, cell, PLAIN_LUA, cell, Metric.MICROS)));
        }
        return targets;
    }

    private List<Trial> prepare(RunOptions.Setup setup) throws IOException {
        if (scanMebibytes < 1 || repeats < 1) {
            throw new IllegalArgumentException("--scan-mib and --repeats must be at least 1");
        }
        long mebibytes = SPARE_MEBIBYTES + (figures.contains(Figure.SCAN) ? 2L * links.size() * scanMebibytes : 0);
        NodeServer node = setup.resources().add(NodeServer.start(setup.servers(), mebibytes));
        setup.out().println(node.settings() + "; scans of " + scanMebibytes + " MiB with a tenth resident, where an operation is one KiB");
        List<Trial> trials = new ArrayList<>();
        if (figures.contains(Figure.SCAN)) {
            for (Link link : links) {
                addScans(trials, setup, node, link);
            }
        }
        if (figures.contains(Figure.LUA)) {
            for (String name : SCRIPTS) {
                LuaScript script = new LuaScript(setup.clients(), name, repeats);
                Cell cell = Cell.of("Lua", "heap fits", name);
                trials.add(new Trial(ARENA, cell, new FreshProcess(() -> script.runOnArena(node.address()))));
                trials.add(new Trial(PLAIN_LUA, cell, new FreshProcess(script::runPlain)));
            }
        }
        return trials;
    }

    private void addScans(List<Trial> trials, RunOptions.Setup setup, NodeServer node, Link link) throws IOException {
        String linkName = StructuresCommand.subject(link);
        Worker worker = setup.worker(linkName.replace(' ', '-'), node.connector(link, Protection.STRUCTURE, 0));
        for (int kibibytes : CHUNK_KIBIBYTES) {
            Cell cell = Cell.of("scan", linkName, kibibytes + " KiB a call");
            for (String subject : List.of(ARENA, READS)) {
                trials.add(new Trial(subject, cell, (nanos, sink) -> {
                    RunScan scan = new RunScan(subject.equals(ARENA), (long) scanMebibytes << 20, kibibytes << 10, nanos);
                    sink.add(Metric.RATE, worker.perform(scan).perSecond());
                }));
            }
        }
    }

    /// A run that returns its own duration in nanoseconds, and leaves nothing to warm up.
    private record FreshProcess(Callable<Long> timed) implements Trial.Body {
        @Override
        public void run(long nanos, Trial.Sink sink) throws Exception {
            sink.add(Metric.MICROS, timed.call() / 1e3);
        }

        @Override
        public void warmUp(long nanos) {
        }
    }
}
