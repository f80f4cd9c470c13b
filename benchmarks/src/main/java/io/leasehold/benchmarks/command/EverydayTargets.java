package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.report.EverydayReport;
import io.leasehold.benchmarks.report.EverydayReport.Line;
import io.leasehold.benchmarks.workload.EverydayRow;
import io.leasehold.rdma.Link;
import io.leasehold.testsupport.rounds.Metric;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Compares the figures of `bench everyday` with their targets, and prints the means.
record EverydayTargets(EverydayReport report, List<EverydayRow> rows, int nodes, PrintStream out) {
    /// A paced row has the same throughput everywhere, so its latencies and its processor time count.
    static List<Line> linesOf(EverydayRow row) {
        return row != EverydayRow.PACED ? List.of(new Line(row.label)) : List.of(new Line(row.label, ": p50", Metric.P50),
                new Line(row.label, ": p99", Metric.P99), new Line(row.label, ": processor time", Metric.CPU_MICROS));
    }

    private List<Line> linesOf(EverydayRow.Group group) {
        return rows.stream().filter(row -> row.group == group).flatMap(row -> linesOf(row).stream()).toList();
    }

    List<Bar> of(List<EverydaySubject> subjects) {
        List<Bar> targets = new ArrayList<>();
        for (EverydaySubject subject : subjects) {
            Link link = subject.link();
            for (EverydayRow row : rows) {
                if (link != null && row.targets.of(link, nodes) > 0) {
                    targets.addAll(of(row, subject.name(), link));
                }
            }
            for (EverydayRow.Group group : EverydayRow.Group.values()) {
                double least = link == null ? 0 : group.targets.of(link, nodes);
                Bar mean = report.meanTarget(group.label, linesOf(group), subject.name(), least);
                if (mean.verdict() != Bar.Verdict.NOT_MEASURED && !subject.name().equals(EverydayReport.BASELINE)) {
                    out.println("geometric mean of " + group.label + ", " + subject.name() + ": " + mean.figure() + " times Redis");
                }
                if (least > 0) {
                    targets.add(mean);
                }
            }
        }
        return targets;
    }

    private List<Bar> of(EverydayRow row, String subject, Link link) {
        Line line = link == Link.TCP ? linesOf(row).getLast() : linesOf(row).getFirst();
        Bar speed = report.speedTarget(line, subject, row.targets.of(link, nodes));
        boolean hasP99Target = nodes == 1 && row.group == EverydayRow.Group.SMALL_ENTRIES;
        return hasP99Target ? List.of(speed, report.p99Target(line, subject)) : List.of(speed);
    }

    List<Bar> ofTls() {
        String subject = EverydayReport.nameOf(Link.TCP);
        List<Line> lines = linesOf(EverydayRow.Group.SMALL_ENTRIES);
        List<Bar> targets = Stream.concat(lines.stream().map(line -> report.tlsTarget(line.label(), List.of(line), subject)),
                Stream.of(report.tlsTarget("all workloads", lines, subject))).toList();
        targets.forEach(target -> out.println(target.wanted() + "? It keeps " + target.figure()));
        return targets;
    }
}
