package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.report.Report;
import io.leasehold.benchmarks.worker.LoadMap;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Progress;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Trial;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/// The options that all benchmarks have, and what all of them do: start servers and clients, run trials in rounds, report, judge,
/// and stop everything.
final class RunOptions {
    private static final long REPORT_NANOS = 1_000_000_000L;
    private static final Duration UNLIMITED = Duration.ofDays(365);
    /// The heap of each process of clients, ours and those of peers alike, beside what maps keep in mind.
    private static final long CLIENT_MEGABYTES = 1024;
    /// Without an option. On two processors a client compiles most of what it needs in a second or two.
    private static final Duration WARM_UP = Duration.ofSeconds(12);
    private static final int WARM_UP_SECONDS_MAX = 3600;
    private static final int ROUNDS = 5;

    /// Where processes run.
    enum Placement {
        /// Where the kernel puts them.
        FREE,
        /// Servers on the first processor, clients on the second.
        SPLIT,
        /// All on the first processor.
        TOGETHER
    }

    /// Starts what is to be measured.
    interface Preparation {
        List<Trial> prepare(Setup setup) throws Exception;
    }

    @Option(names = "--seconds", paramLabel = "N", description = "about how long it takes, all included (default: ${DEFAULT-VALUE})",
            defaultValue = "600")
    private long seconds;

    @Option(names = "--turn", paramLabel = "MILLIS",
            description = "how long each subject has in each cell and round; instead of --seconds",
            defaultValue = "0")
    private long turnMillis;

    @Option(names = "--rounds", paramLabel = "N", description = "interleaved rounds that count (default: ${DEFAULT-VALUE})")
    private int rounds;

    @Option(names = "--warm-up", paramLabel = "SECONDS",
            description = "how long each subject runs in each group of cells, such as maps, 64 in flight, before anything counts; then "
                    + "comes one more round that does not (default: 12, or less, so that all of them take a quarter of the time)")
    private @Nullable Double warmUpSeconds;

    @Option(names = "--placement", paramLabel = "WHERE",
            description = "FREE (as the kernel likes), SPLIT (servers on processor 0, clients on 1) or TOGETHER "
                    + "(default: ${DEFAULT-VALUE})",
            defaultValue = "FREE")
    private Placement placement = Placement.FREE;

    @Option(names = "--check", description = "compare with the bars: exit status 1 if one falls short")
    private boolean checks;

    @Option(names = "--out", paramLabel = "DIRECTORY", description = "for CSV and PNG files (default: ${DEFAULT-VALUE})",
            defaultValue = "target/bench")
    private Path out = Path.of("target", "bench");

    /// Five rounds, unless the command line says otherwise.
    RunOptions() {
        this(ROUNDS);
    }

    /// @param rounds unless the command line says otherwise
    RunOptions(int rounds) {
        this.rounds = rounds;
    }

    /// What a benchmark may use while it prepares.
    ///
    /// @param resources takes charge of what is started
    /// @param servers where servers run
    /// @param clients where clients run
    /// @param endNanos when everything has to be over, by [System#nanoTime()]
    record Setup(Resources resources, Host servers, Host clients, Progress progress, PrintStream out, long endNanos) {
        private static final long LOADED_AT_ONCE = 100_000;

        /// Starts a process of clients.
        Worker worker(String name, Connector connector) throws IOException {
            return worker(name, 0, connector);
        }

        /// Starts a process of clients.
        ///
        /// @param cacheMegabytes what its maps keep in mind
        Worker worker(String name, long cacheMegabytes, Connector connector) throws IOException {
            return worker(name, clients, cacheMegabytes, connector);
        }

        /// Starts a process of clients elsewhere.
        ///
        /// @param moreMegabytes what it needs beside what all of them do
        Worker worker(String name, Host host, long moreMegabytes, Connector connector) throws IOException {
            return resources.add(Worker.start(name, host, CLIENT_MEGABYTES + moreMegabytes, connector));
        }

        /// Has a process fill the map of a workload.
        ///
        /// @throws IllegalArgumentException if the time is over before
        void load(Worker worker, String subject, Workload workload) throws IOException {
            long entries = workload.entries();
            String what = "loading " + subject + ": " + entries + " entries of " + workload.valueBytes() + " B";
            progress.say(what);
            for (long first = 0; first < entries; first += LOADED_AT_ONCE) {
                if (System.nanoTime() - endNanos > 0) {
                    throw new IllegalArgumentException(what + " took all the time, after " + first
                            + " of them: give it more with --seconds, or load fewer, see --help");
                }
                progress.share(what, first, entries);
                long end = Math.min(entries, first + LOADED_AT_ONCE);
                worker.perform(new LoadMap(workload.map(), first, end, entries, workload.valueBytes()));
            }
            progress.end();
        }
    }

    /// Runs a benchmark.
    ///
    /// @param rival with whom a subject is compared in a cell
    /// @return the exit status
    int measure(String name, Preparation preparation, BiFunction<Results, String, Function<Cell, Optional<String>>> rival,
            Function<Results, List<Bar>> bars) throws Exception {
        long start = System.nanoTime();
        if (warmUpSeconds != null && !(warmUpSeconds >= 0 && warmUpSeconds <= WARM_UP_SECONDS_MAX)) {
            return misused("--warm-up " + warmUpSeconds + " is outside 0 to " + WARM_UP_SECONDS_MAX + " seconds");
        }
        // Longer times would overflow as nanoseconds.
        seconds = Math.clamp(seconds, 0, UNLIMITED.toSeconds());
        turnMillis = Math.min(turnMillis, UNLIMITED.toMillis());
        PrintStream print = System.out;
        Progress progress = new Progress(System.err);
        print.println("leasehold bench " + name);
        print.println(machine());
        Results results;
        try (Resources resources = new Resources()) {
            Host host = resources.add(Host.create());
            Setup setup = new Setup(resources, placement == Placement.FREE ? host : host.on(0),
                    placement == Placement.FREE ? host : host.on(placement == Placement.SPLIT ? 1 : 0), progress, print,
                    start + (turnMillis > 0 ? UNLIMITED : Duration.ofSeconds(seconds)).toNanos());
            List<Trial> trials = preparation.prepare(setup);
            Rounds turns = new Rounds(trials, rounds, progress);
            Duration left = Duration.ofNanos(seconds * 1_000_000_000L - (System.nanoTime() - start) - REPORT_NANOS);
            Duration warmUp = warmUpSeconds == null ? turns.warmUp(WARM_UP, left)
                    : Duration.ofNanos((long) (warmUpSeconds * 1e9));
            Duration turn = turnMillis > 0 ? Duration.ofMillis(turnMillis) : turns.turn(warmUp, left);
            print.printf(Locale.ROOT, "warm-up: each subject %.1f s in each group of cells, and one round; then %d rounds; "
                    + "%d trials, turns of %,d ms%n", warmUp.toNanos() / 1e9, rounds, trials.size(), turn.toMillis());
            results = turns.run(warmUp, turn);
        } catch (IllegalArgumentException e) {
            return misused(e.getMessage());
        }
        Report report = new Report(name, results);
        report.print(print, (subject, cell) -> rival.apply(results, subject).apply(cell));
        report.writeCsv(out).forEach(file -> print.println("wrote " + file));
        report.writePlots(out).forEach(file -> print.println("wrote " + file));
        return judge(bars.apply(results), checks, print);
    }

    private static int misused(@Nullable String why) {
        System.err.println("leasehold bench: " + why);
        return CommandLine.ExitCode.USAGE;
    }

    /// Prints one line a bar.
    ///
    /// @return the exit status
    static int judge(List<Bar> bars, boolean checks, PrintStream print) {
        if (!checks) {
            return CommandLine.ExitCode.OK;
        }
        print.println("bar | figure | holds?");
        bars.forEach(bar -> print.println(bar.line()));
        boolean fallsShort = bars.stream().anyMatch(bar -> bar.verdict() == Bar.Verdict.FALLS_SHORT);
        return fallsShort ? CommandLine.ExitCode.SOFTWARE : CommandLine.ExitCode.OK;
    }

    private String machine() {
        return describeMachine() + ", placement " + placement;
    }

    static String describeMachine() {
        var system = ManagementFactory.getOperatingSystemMXBean();
        return String.format("%s %s, %d processors, load average %.2f, Java %s", system.getName(), system.getArch(),
                system.getAvailableProcessors(), system.getSystemLoadAverage(), Runtime.version());
    }
}
