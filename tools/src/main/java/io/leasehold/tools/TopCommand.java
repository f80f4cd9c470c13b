package io.leasehold.tools;

import io.leasehold.lease.NodeReport;
import io.leasehold.lease.NodeReport.Activity;
import io.leasehold.tools.Watch.Look;
import java.io.Console;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// What the nodes do, over and over.
@Command(name = "top", mixinStandardHelpOptions = true,
        description = {"Shows how many leases each node grants, refuses and ends in a second, apart from this command's own.",
            "One-sided verbs bypass a node's processor, so it cannot count them. The command measures their latency with probes."})
final class TopCommand implements Callable<Integer> {
    /// To the upper left corner; and from there, all that was on the screen is gone.
    private static final String CLEAR = "\033[H\033[J";

    @Mixin
    private final Nodes nodes = new Nodes();

    @Mixin
    private final Rounds rounds = new Rounds();

    @Option(names = "--json", description = "prints a JSON object for each interval, with the totals since the nodes started")
    private boolean json;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws InterruptedException {
        Console console = System.console();
        boolean isTerminal = console != null && console.isTerminal();
        PrintWriter out = spec.commandLine().getOut();
        try (Watch watch = nodes.open()) {
            return rounds.run(watch, (before, now, seconds) -> {
                if (json) {
                    out.println(Json.of(now, System.currentTimeMillis()));
                } else {
                    out.print(isTerminal ? CLEAR : "");
                    screen(before, now, Replicas.of(now, watch.durable()), seconds).forEach(out::println);
                }
                out.flush();
            });
        }
    }

    static List<String> screen(List<Look> before, List<Look> now, Map<String, Replicas> durable, double seconds) {
        long answering = now.stream().filter(look -> look.report() != null).count();
        List<String> lines = new ArrayList<>();
        lines.add(String.format(Locale.ROOT, "%d of %d nodes respond; rates per second, over %.1f s", answering, now.size(), seconds));
        lines.add("");
        lines.addAll(nodes(before, now, durable, seconds).lines());
        if (now.stream().anyMatch(look -> !look.latencies().isEmpty())) {
            lines.add("");
            lines.add("microseconds from here, p50 / p99");
            lines.addAll(latencies(now).lines());
        }
        return lines;
    }

    private static Table nodes(List<Look> before, List<Look> now, Map<String, Replicas> durable, double seconds) {
        Table table = new Table("ADDRESS", "UP", "USED", "QUARANTINE", "FREE", "SESSIONS", "LEASES", "GRANTS", "RENEWALS", "EXPIRIES",
                "ENDS", "CONFLICTS", "REFUSALS", "RECOVERIES");
        for (int i = 0; i < now.size(); i++) {
            NodeReport report = now.get(i).report();
            if (report == null) {
                table.row(List.of(now.get(i).address(), "does not respond: " + now.get(i).failure()));
                continue;
            }
            Activity done = now.get(i).activitySince(before.get(i));
            table.row(List.of(now.get(i).address(), Quantity.time(report.uptimeNanos()), Quantity.bytes(report.memory().usedBytes()),
                    Quantity.bytes(report.memory().quarantinedBytes()), Quantity.bytes(Replicas.freeBytes(now.get(i), report, durable)),
                    Quantity.count(report.inUse().sessions() - 1), Quantity.count(report.inUse().leases()),
                    Quantity.rate(done.grants(), seconds), Quantity.rate(done.extensions(), seconds),
                    Quantity.rate(done.expiries(), seconds), Quantity.rate(done.ends(), seconds),
                    Quantity.rate(done.conflicts(), seconds),
                    Quantity.rate(done.refusals(), seconds),
                    Quantity.rate(done.recoveries(), seconds)));
        }
        return table;
    }

    private static Table latencies(List<Look> looks) {
        List<String> head = new ArrayList<>(List.of("ADDRESS"));
        looks.stream().filter(look -> !look.latencies().isEmpty()).findFirst()
                .ifPresent(look -> look.latencies().forEach(latency -> head.add(latency.kind().toUpperCase(Locale.ROOT))));
        Table table = new Table(head.toArray(String[]::new));
        for (Look look : looks) {
            if (!look.latencies().isEmpty()) {
                List<String> row = new ArrayList<>(List.of(look.address()));
                look.latencies().forEach(latency -> row.add(
                        String.format(Locale.ROOT, "%,.1f / %,.1f", latency.p50Micros(), latency.p99Micros())));
                table.row(row);
            }
        }
        return table;
    }
}
