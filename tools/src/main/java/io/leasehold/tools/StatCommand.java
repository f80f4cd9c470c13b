package io.leasehold.tools;

import io.leasehold.lease.NodeReport;
import io.leasehold.lease.NodeReport.Activity;
import io.leasehold.tools.Watch.Look;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.ToLongFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// The sums over all nodes, a line at a time.
@Command(name = "stat", mixinStandardHelpOptions = true,
        description = "Prints a line after each interval, with the usage and the rates of all nodes added up. READ, WRITE and GRANT are"
                + " the median latencies of the slowest node, in microseconds.")
final class StatCommand implements Callable<Integer> {
    private static final String HEAD = String.format(Locale.ROOT, "%6s%10s%12s%10s%9s%9s%9s%9s%9s%9s%9s%9s%9s%9s", "NODES", "USED",
            "QUARANTINE", "SESSIONS", "LEASES", "GRANTS", "RENEW", "EXPIRE", "CONFLICT", "REFUSE", "RECOVER", "READ", "WRITE", "GRANT");
    private static final int LINES_A_HEAD = 20;

    @Mixin
    private final Nodes nodes = new Nodes();

    @Mixin
    private final Rounds rounds = new Rounds();

    @Option(names = "--json", description = "prints a JSON object for each interval, with the totals since the nodes started")
    private boolean json;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private int lines;

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        try (Watch watch = nodes.open()) {
            return rounds.run(watch, (before, now, seconds) -> {
                if (json) {
                    out.println(Json.of(now, System.currentTimeMillis()));
                } else {
                    if (lines++ % LINES_A_HEAD == 0) {
                        out.println(HEAD);
                    }
                    out.println(line(before, now, seconds));
                }
                out.flush();
            });
        }
    }

    static String line(List<Look> before, List<Look> now, double seconds) {
        return String.format(Locale.ROOT, "%6s%10s%12s%10s%9s%9s%9s%9s%9s%9s%9s%9s%9s%9s",
                now.stream().filter(look -> look.report() != null).count() + "/" + now.size(),
                Quantity.bytes(sum(now, report -> report.memory().usedBytes())),
                Quantity.bytes(sum(now, report -> report.memory().quarantinedBytes())),
                Quantity.count(sum(now, report -> report.inUse().sessions() - 1)),
                Quantity.count(sum(now, report -> report.inUse().leases())), rate(before, now, seconds, Activity::grants),
                rate(before, now, seconds, Activity::extensions), rate(before, now, seconds, Activity::expiries),
                rate(before, now, seconds, Activity::conflicts), rate(before, now, seconds, Activity::refusals),
                rate(before, now, seconds, Activity::recoveries), worst(now, "read"), worst(now, "write"), worst(now, "grant"));
    }

    private static long sum(List<Look> looks, ToLongFunction<NodeReport> number) {
        return looks.stream().mapToLong(look -> look.report() == null ? 0 : number.applyAsLong(look.report())).sum();
    }

    private static String rate(List<Look> before, List<Look> now, double seconds, ToLongFunction<Activity> number) {
        long done = 0;
        for (int i = 0; i < now.size(); i++) {
            if (now.get(i).report() != null) {
                done += number.applyAsLong(now.get(i).activitySince(before.get(i)));
            }
        }
        return Quantity.rate(done, seconds);
    }

    private static String worst(List<Look> looks, String kind) {
        return looks.stream().flatMap(look -> look.latencies().stream()).filter(latency -> latency.kind().equals(kind))
                .mapToDouble(Latency::p50Micros).max().stream().mapToObj(micros -> String.format(Locale.ROOT, "%,.1f", micros))
                .findFirst().orElse("-");
    }
}
