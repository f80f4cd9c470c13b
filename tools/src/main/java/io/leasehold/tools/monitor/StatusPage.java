package io.leasehold.tools.monitor;

import com.google.common.html.HtmlEscapers;
import io.leasehold.lease.NodeReport;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.structures.Members;
import io.leasehold.structures.StructureInfo;
import io.leasehold.tools.Quantity;
import io.leasehold.tools.monitor.NodeView.Result;
import io.leasehold.tools.monitor.NodeView.Sample;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The status page of a node, in one piece and without a script. All text that varies goes through [#text].
final class StatusPage {
    private static final int STRUCTURES_MAX = 1000;
    private static final int WIDTH = 600;
    private static final int HEIGHT = 140;
    private static final String HEAD = """
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
            <meta http-equiv="refresh" content="10"><link rel="icon" href="data:,"><style>
            :root { color-scheme: light dark; }
            body { font: 15px/1.4 system-ui, sans-serif; max-width: 66rem; margin: 2rem auto; padding: 0 1rem; }
            table { border-collapse: collapse; }
            th, td { text-align: left; padding: .25rem 1.2rem .25rem 0; border-bottom: 1px solid #8884; }
            td { overflow-wrap: anywhere; white-space: pre-wrap; } .trouble { color: #d33; font-weight: bold; }
            figure { display: inline-block; margin: 0 1.5rem 1rem 0; width: 30rem; max-width: 100%; } figcaption { font-weight: bold; }
            svg { width: 100%; overflow: visible; } polyline { fill: none; stroke: #27c; stroke-width: 2; } rect { fill: #8881; }
            text { fill: currentColor; font-size: 14px; }
            </style>
            """;

    private final StringBuilder html = new StringBuilder(HEAD);

    private StatusPage() {
    }

    static String of(NodeView view) {
        StatusPage page = new StatusPage();
        String title = text("Leasehold node " + view.node().number());
        page.html.append("<title>").append(title).append("</title></head><body><h1>").append(title).append("</h1>\n");
        page.trouble(view.trouble());
        Result<Sample> now = view.now();
        page.table("This node", now, List.of("Address", "Up", "Memory", "Used", "Quarantine", "Sessions", "Leases"),
                sample -> Stream.of(usage(view.node().advertisedAddress(), sample.report())));
        List<Sample> samples = Stream.concat(view.history().stream(), now.items().stream()).toList();
        page.html.append("<h2>The last hour</h2>\n");
        page.plot("Used memory", samples, report -> report.memory().usedBytes(), Quantity::bytes);
        page.plot("Leases", samples, report -> report.inUse().leases(), String::valueOf);
        if (view.isDurable()) {
            page.cluster(view.members());
        }
        page.structures(view.structures());
        return page.html.append("</body></html>\n").toString();
    }

    private static List<?> usage(EndpointAddress address, NodeReport report) {
        NodeReport.Memory memory = report.memory();
        NodeReport.InUse inUse = report.inUse();
        return List.of(address.host() + ":" + address.port(), Quantity.time(report.uptimeNanos()), Quantity.bytes(memory.totalBytes()),
                Quantity.bytes(memory.usedBytes()), Quantity.bytes(memory.quarantinedBytes()), inUse.sessions() + " of "
                        + inUse.sessionsMax(),
                inUse.leases() + " of " + inUse.leasesMax());
    }

    private void cluster(Result<Members.Member> members) {
        table("Nodes", members, List.of("Node", "Address", "State", "Responds", "Room for replicas"),
                member -> Stream.of(List.of(member.node(), member.address(), member.state().name().toLowerCase(Locale.ROOT),
                        member.isResponding() ? "yes" : "no", member.isResponding() ? Quantity.bytes(Math.max(0, member.roomBytes()))
                                : "")));
        table("Replicas", members, List.of("Node", "Group", "Leader", "Term", "Lag", "Stored"),
                member -> member.replicas().stream()
                        .map(replica -> List.of(member.node(), replica.group() == 0 ? "catalogue" : replica.group(),
                        replica.leader() < 0 ? "none" : replica.leader(), replica.term(), replica.lag(),
                                Quantity.bytes(replica.storedBytes()))));
    }

    private void structures(Result<StructureInfo> all) {
        table("Structures", new Result<>(all.items().stream().limit(STRUCTURES_MAX).toList(), all.failure()),
                List.of("Name", "Kind", "Codecs", "Replicas", "Memory"), info -> Stream.of(List.of(info.name(), info.kind(),
                        String.join(", ", info.codecs()), info.replicas() == 0 ? "" : info.replicas(),
                        info.bytes() == 0 ? "" : Quantity.bytes(info.bytes()))));
        if (all.items().size() > STRUCTURES_MAX) {
            html.append("<p>").append(all.items().size() - STRUCTURES_MAX).append(" more are shown by <code>leasehold ls</code>.</p>\n");
        }
    }

    private static String text(Object value) {
        return HtmlEscapers.htmlEscaper().escape(value.toString().replaceAll("\\p{Cc}", "\uFFFD"));
    }

    private void trouble(String text) {
        html.append(text.isEmpty() ? "" : "<p class=\"trouble\">" + text(text) + "</p>\n");
    }

    private <T> void table(String title, Result<T> result, List<String> head, Function<T, Stream<List<?>>> rows) {
        html.append("<h2>").append(title).append("</h2>\n");
        trouble(result.failure());
        html.append("<table>");
        row("th", head);
        result.items().stream().flatMap(rows).forEach(cells -> row("td", cells));
        html.append("</table>\n");
    }

    private void row(String tag, List<?> cells) {
        html.append(cells.stream().map(cell -> "<" + tag + ">" + text(cell) + "</" + tag + ">")
                .collect(Collectors.joining("", "<tr>", "</tr>\n")));
    }

    private void plot(String title, List<Sample> samples, ToLongFunction<NodeReport> value, LongFunction<String> unit) {
        if (samples.isEmpty()) {
            return;
        }
        Instant first = samples.getFirst().time();
        Instant last = samples.getLast().time();
        double spanMillis = Math.max(1, Duration.between(first, last).toMillis());
        long top = Math.max(1, samples.stream().map(Sample::report).mapToLong(value).max().orElseThrow());
        String points = samples.stream().map(sample -> String.format(Locale.ROOT, "%.1f,%.1f",
                WIDTH * Duration.between(first, sample.time()).toMillis() / spanMillis,
                HEIGHT * (1 - (double) value.applyAsLong(sample.report()) / top))).collect(Collectors.joining(" "));
        html.append(String.format(Locale.ROOT, """
                <figure><figcaption>%s: %s</figcaption><svg role="img" aria-label="%1$s over time" viewBox="0 -20 %d %d">
                <rect width="%3$d" height="%5$d"/><polyline points="%6$s"/><text y="-5">0 to %7$s</text>
                <text y="%8$d">%9$s</text><text x="%3$d" y="%8$d" text-anchor="end">%10$s</text></svg></figure>
                """, title, text(unit.apply(value.applyAsLong(samples.getLast().report()))), WIDTH, HEIGHT + 40, HEIGHT, points,
                text(unit.apply(top)), HEIGHT + 16, first.truncatedTo(ChronoUnit.SECONDS), last.truncatedTo(ChronoUnit.SECONDS)));
    }
}
