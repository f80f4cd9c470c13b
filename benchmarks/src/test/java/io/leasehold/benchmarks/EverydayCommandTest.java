package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.collect.ObjectArrays;
import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.report.EverydayReport;
import io.leasehold.benchmarks.report.EverydayReport.Line;
import io.leasehold.benchmarks.subject.Peer;
import io.leasehold.benchmarks.workload.EverydayRow;
import io.leasehold.lease.NodeMain;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Leasehold;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Results;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EverydayCommandTest {
    private final Results results = new Results();
    private final EverydayReport report = new EverydayReport(results);

    private static String run(String... more) throws Exception {
        return BenchProcess.run(ObjectArrays.concat(new String[] {"everyday", "--keys", "200", "--first-puts", "20", "--turns", "1",
            "--warm-up-turns", "0", "--turn-millis", "20", "--cold-seconds", "1", "--rest-seconds", "0"}, more, String.class));
    }

    /// A new JVM on busy cores may finish no operation in its first second. Each other row waits for at least one.
    private static void assertEachRowHasARate(String output, String subject) {
        for (EverydayRow row : EverydayRow.values()) {
            String rate = row == EverydayRow.COLD_MIXED ? "[0-9]" : "(0\\.0?)?[1-9]";
            assertThat(output).containsPattern(Pattern.quote(row.label) + "(: p50)? +" + subject + " +" + rate + "[0-9,.]* +[0-9.-]+ ");
        }
    }

    @Test
    @Tag("long")
    void eachRowIsMeasuredThroughTheRelay() throws Exception {
        String output = run("--round-trip-micros", "200");

        assertThat(output).containsPattern("connect and first put, TCP: [1-9]").containsPattern("\\nTCP +[0-9][0-9,]*\\n")
                .contains("geometric mean of the rows, TCP: ");
        assertEachRowHasARate(output, "TCP");
    }

    @Test
    @Tag("long")
    void bothLinksAreComparedWithRedis(@TempDir Path directory) throws Exception {
        Optional<String> obstacle = Peer.REDIS_JEDIS.obstacle();
        assumeTrue(obstacle.isEmpty(), obstacle::get);
        Path plot = directory.resolve("everyday.png");

        assertThat(run("--rivals", "--links", "SHARED_MEMORY,TCP,LOCAL", "--plot", plot.toString()))
                .containsPattern("(?s)rows, Lettuce: \\d.*Redisson: \\d.*shapes, Hazelcast: \\d.*phases, Chronicle Map: \\d.*one JVM: \\d")
                .containsPattern("get, 1 thread +Redis +[1-9][0-9,.]* +1.00 .* 1.00\\n")
                .containsPattern("get, 1 thread +shared memory +[1-9][0-9,.]* +[0-9.]+ ");
        assertThat(plot).isNotEmptyFile();
    }

    @Test
    @Tag("long")
    void ycsbVerifiesWhatItReads() throws Exception {
        assertThat(BenchProcess.run("ycsb", "--records", "100", "--operations", "400", "--threads", "4", "--workloads", "F"))
                .contains("load: [INSERT], Return=OK, 100", "workload F: [VERIFY], Return=OK, 400");
    }

    @Test
    @Tag("long")
    void eachRowIsMeasuredOnACluster() throws Exception {
        String output = run("--nodes", "3");

        assertThat(output).contains("geometric mean of the rows, TCP, 3 nodes: ");
        assertEachRowHasARate(output, "TCP, 3 nodes");
    }

    /// The launcher of this second build stands in for an archive's, and leaves a trace.
    @Test
    @Tag("long")
    void aSecondBuildRunsBesideTheFirst(@TempDir Path archive) throws Exception {
        Path launcher = Files.createDirectory(archive.resolve("bin")).resolve("leasehold");
        Files.writeString(launcher, "#!/bin/sh\ntouch " + archive + "/launched; shift; exec "
                + String.join(" ", Jvm.of(NodeMain.class).command()) + " \"$@\"\n");
        assertThat(launcher.toFile().setExecutable(true)).isTrue();
        Path jars = Files.createDirectory(archive.resolve("lib"));
        for (Class<?> type : List.of(Link.class, NodeMain.class, Leasehold.class)) {
            Path classes = Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
            Path jar = jars.resolve(type.getSimpleName() + ".jar");
            if (Files.isDirectory(classes)) {
                assertThat(ToolProvider.findFirst("jar").orElseThrow().run(System.out, System.err, "cf", jar.toString(), "-C",
                        classes.toString(), ".")).isZero();
            } else {
                Files.copy(classes, jar);
            }
        }

        assertThat(run("--beside", archive.toString(), "--links", "TCP", "--rows", "GET"))
                .containsPattern("get, 1 thread +TCP +[1-9].* [0-9.]+ times the other build");

        assertThat(archive.resolve("launched")).exists();
        // The second client has no other library than the archive's.
        Files.delete(jars.resolve("Leasehold.jar"));
        assertThat(BenchProcess.fail("everyday", "--beside", archive.toString(), "--links", "TCP", "--cold-seconds", "0"))
                .contains("NoClassDefFoundError: io/leasehold/structures/");
    }

    private void add(String workload, String subject, double perSecond, double p99Micros) {
        results.add(subject, EverydayReport.cellOf(workload), Metric.RATE, perSecond);
        results.add(subject, EverydayReport.cellOf(workload), Metric.P99, p99Micros);
    }

    @Test
    void aRatioIsJudgedAgainstItsTarget() {
        add("row", EverydayReport.BASELINE, 100, 10);
        add("row", "TCP", 150, 30);
        add("alone", "TCP", 150, 30);

        assertThat(List.of(report.speedTarget(new Line("row"), "TCP", 1.5), report.speedTarget(new Line("row"), "TCP", 1.6),
                report.p99Target(new Line("row"), "TCP"), report.speedTarget(new Line("alone"), "TCP", 1))).extracting(Bar::verdict)
                .containsExactly(Bar.Verdict.HOLDS, Bar.Verdict.FALLS_SHORT, Bar.Verdict.FALLS_SHORT, Bar.Verdict.NOT_MEASURED);
        assertThat(report.speedTarget(new Line("row", ": p99", Metric.P99), "TCP", 1).figure()).as("a longer time").isEqualTo("0.33");
    }

    @Test
    void theMeanIsGeometric() {
        for (int speed : List.of(50, 800)) {
            add("row " + speed, EverydayReport.BASELINE, 100, 10);
            add("row " + speed, "TCP", speed, 10);
        }

        assertThat(report.meanTarget("both", List.of(new Line("row 50"), new Line("row 800")), "TCP", 2.5))
                .extracting(Bar::figure, Bar::verdict).containsExactly("2.00", Bar.Verdict.FALLS_SHORT);
    }

    @Test
    void tlsMustKeepFourFifths_orAsMuchAsRedis() {
        Map.of("Redis", 200, "Redis with TLS", 140, "a", 100, "a with TLS", 75, "b", 100, "b with TLS", 65)
                .forEach((subject, perSecond) -> add("row", subject, perSecond, 1));
        Map.of("a", 100, "a with TLS", 85, "b", 100, "b with TLS", 75).forEach((subject, perSecond) -> add("alone", subject, perSecond, 1));

        for (String row : List.of("row", "alone")) {
            assertThat(report.tlsTarget(row, List.of(new Line(row)), "a").verdict()).isEqualTo(Bar.Verdict.HOLDS);
            assertThat(report.tlsTarget(row, List.of(new Line(row)), "b").verdict()).isEqualTo(Bar.Verdict.FALLS_SHORT);
        }
        assertThat(report.tlsTarget("both", List.of(new Line("row"), new Line("alone")), "b").figure()).isEqualTo("0.70");
    }

    @Test
    @Tag("long")
    void tlsIsComparedWithPlainTcp() throws Exception {
        assertThat(run("--tls", "--rows", "GET")).containsPattern("get, 1 thread +TCP with TLS +[1-9]")
                .containsPattern("get, 1 thread, TCP: TLS keeps 0.8");
    }
}
