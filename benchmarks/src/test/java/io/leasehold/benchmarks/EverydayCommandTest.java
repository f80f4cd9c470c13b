package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.collect.ObjectArrays;
import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.report.EverydayReport;
import io.leasehold.benchmarks.subject.Peer;
import io.leasehold.benchmarks.workload.EverydayRow;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EverydayCommandTest {
    private static String run(String... more) throws Exception {
        return BenchProcess.run(ObjectArrays.concat(new String[] {"everyday", "--keys", "200", "--first-puts", "20", "--turns", "1",
            "--warm-up-turns", "0", "--turn-millis", "20", "--cold-seconds", "1"}, more, String.class));
    }

    @Test
    @Tag("long")
    void eachRowIsMeasuredThroughTheRelay() throws Exception {
        String output = run("--round-trip-micros", "200");

        assertThat(output).containsPattern("connect and first put, TCP: [1-9]").containsPattern("\\nTCP +[0-9][0-9,]*\\n")
                .contains("geometric mean of the rows, TCP: ");
        for (EverydayRow row : EverydayRow.values()) {
            assertThat(output).containsPattern(Pattern.quote(row.label()) + " +TCP +[1-9]");
        }
    }

    @Test
    @Tag("long")
    void bothLinksAreComparedWithRedis(@TempDir Path directory) throws Exception {
        Optional<String> obstacle = Peer.REDIS_JEDIS.obstacle();
        assumeTrue(obstacle.isEmpty(), obstacle::get);
        Path plot = directory.resolve("everyday.png");

        assertThat(run("--rivals", "--plot", plot.toString())).containsPattern("(?s)rows, Lettuce: \\d.*Redisson: \\d.*Hazelcast: \\d")
                .containsPattern("get, 1 thread +Redis +[1-9][0-9,]* +1.00 .* 1.00\\n")
                .containsPattern("get, 1 thread +shared memory +[1-9][0-9,]* +[0-9.]+ ");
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
        for (EverydayRow row : EverydayRow.values()) {
            assertThat(output).containsPattern(Pattern.quote(row.label()) + " +TCP, 3 nodes +[1-9]");
        }
    }

    @Test
    void aRatioIsJudgedAgainstItsTarget() {
        EverydayReport report = new EverydayReport();
        report.add("row", EverydayReport.BASELINE, new EverydayReport.Turn(100, 10, 1, 1));
        report.add("row", "TCP", new EverydayReport.Turn(150, 30, 1, 1));
        report.add("alone", "TCP", new EverydayReport.Turn(150, 30, 1, 1));

        assertThat(report.targets("row", "TCP", 1.5)).extracting(Bar::verdict).containsExactly(Bar.Verdict.HOLDS, Bar.Verdict.FALLS_SHORT);
        assertThat(report.targets("row", "TCP", 1.6).getFirst().verdict()).isEqualTo(Bar.Verdict.FALLS_SHORT);
        assertThat(report.targets("alone", "TCP", 1)).extracting(Bar::verdict).containsOnly(Bar.Verdict.NOT_MEASURED);
    }

    @Test
    void theMeanIsGeometric() {
        EverydayReport report = new EverydayReport();
        for (double speed : new double[] {50, 800}) {
            report.add("row " + speed, EverydayReport.BASELINE, new EverydayReport.Turn(100, 10, 1, 1));
            report.add("row " + speed, "TCP", new EverydayReport.Turn(speed, 10, 1, 1));
        }

        assertThat(report.meanTarget("TCP", 2.5)).extracting(Bar::figure, Bar::verdict).containsExactly("2.00", Bar.Verdict.FALLS_SHORT);
    }

    @Test
    void tlsMustKeepFourFifths_orAsMuchAsRedis() {
        EverydayReport report = new EverydayReport();
        Map.of("Redis", 200, "Redis with TLS", 140, "a", 100, "a with TLS", 75, "b", 100, "b with TLS", 65)
                .forEach((subject, perSecond) -> report.add("row", subject, new EverydayReport.Turn(perSecond, 1, 1, 1)));
        Map.of("a", 100, "a with TLS", 85, "b", 100, "b with TLS", 75)
                .forEach((subject, perSecond) -> report.add("alone", subject, new EverydayReport.Turn(perSecond, 1, 1, 1)));

        for (String row : List.of("row", "alone")) {
            assertThat(report.tlsTarget(row, "a").verdict()).isEqualTo(Bar.Verdict.HOLDS);
            assertThat(report.tlsTarget(row, "b").verdict()).isEqualTo(Bar.Verdict.FALLS_SHORT);
        }
        assertThat(report.overallTlsTarget("b").figure()).isEqualTo("0.70");
    }

    @Test
    @Tag("long")
    void tlsIsComparedWithPlainTcp() throws Exception {
        assertThat(run("--tls", "--rows", "GET")).containsPattern("get, 1 thread +TCP with TLS +[1-9]")
                .containsPattern("get, 1 thread, TCP: TLS keeps 0.8");
    }
}
