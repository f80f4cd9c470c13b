package io.leasehold.benchmarks.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.report.Bar;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Ratio;
import io.leasehold.testsupport.rounds.Results;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class BarTest {
    private static final Cell A = Cell.of("map", "one at a time", "A");
    private static final Cell B = Cell.of("map", "one at a time", "B");
    private static final Map<Cell, Double> RATIOS = Map.of(A, 5.0, B, 4.0);

    private static Optional<Ratio> ratio(Cell cell) {
        return Optional.ofNullable(RATIOS.get(cell)).map(exact -> new Ratio(exact, exact, exact));
    }

    @Test
    void theWorstCellDecides() {
        assertThat(Bar.atLeast("four times", 4, List.of(A, B), BarTest::ratio).line())
                .isEqualTo("four times | 4.00, the worst of 2: map, one at a time, B | holds");
        assertThat(Bar.atLeast("more", 4.5, List.of(A, B), BarTest::ratio).line())
                .isEqualTo("more | 4.00, the worst of 2: map, one at a time, B | falls short");
        assertThat(Bar.atMost("less", 4.5, List.of(A, B), BarTest::ratio).line())
                .isEqualTo("less | 5.00, the worst of 2: map, one at a time, A | falls short");
        assertThat(Bar.atMost("less", 5, List.of(A), BarTest::ratio).line()).isEqualTo("less | 5.00: map, one at a time, A | holds");
    }

    @Test
    void aFigureTellsHowSureItIs() {
        Ratio ratio = new Ratio(0.97, 0.95, 0.99);
        assertThat(Bar.atLeast("most of it", 0.976, List.of(A), _ -> Optional.of(ratio)).line()).isEqualTo("most of it | "
                + "0.970 (0.950 to 0.990): map, one at a time, A, but more rounds might say otherwise | falls short");
        assertThat(Bar.atLeast("less of it", 0.9, List.of(A), _ -> Optional.of(ratio)).line())
                .isEqualTo("less of it | 0.970 (0.950 to 0.990): map, one at a time, A | holds");
    }

    @Test
    void whatIsToldIsNotJudged() {
        Bar told = Bar.told("growth", A, ratio(A));
        assertThat(told.line()).isEqualTo("growth | 5.00: map, one at a time, A | for comparison");
        assertThat(RunOptions.judge(List.of(told), true, new PrintStream(new ByteArrayOutputStream()))).isZero();
        assertThat(Bar.told("growth", A, Optional.empty()).verdict()).isEqualTo(Bar.Verdict.NOT_MEASURED);
    }

    @Test
    void whatWasNotMeasuredDoesNotHold() {
        Bar bar = Bar.atLeast("any", 1, List.of(Cell.of("map", "one at a time", "C")), BarTest::ratio);
        assertThat(bar.verdict()).isEqualTo(Bar.Verdict.NOT_MEASURED);
        assertThat(Bar.atLeast("any", 1, List.of(), BarTest::ratio).verdict()).isEqualTo(Bar.Verdict.NOT_MEASURED);
    }

    @Test
    void aBarThatFallsShortIsExitStatusOne() {
        Bar holds = Bar.atLeast("low", 1, List.of(A), BarTest::ratio);
        Bar fallsShort = Bar.atLeast("high", 100, List.of(A), BarTest::ratio);
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
        assertThat(RunOptions.judge(List.of(holds), true, out)).isZero();
        assertThat(RunOptions.judge(List.of(holds, fallsShort), true, out)).isEqualTo(1);
        assertThat(printed.toString(StandardCharsets.UTF_8)).contains("high | 5.00: map, one at a time, A | falls short");
    }

    @Test
    void nobodyIsJudgedUnasked() {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        Bar fallsShort = Bar.atLeast("high", 100, List.of(A), BarTest::ratio);
        assertThat(RunOptions.judge(List.of(fallsShort), false, new PrintStream(printed))).isZero();
        assertThat(printed.size()).isZero();
    }

    /// A get that takes 2 µs, and 3 with more entries, of which 0.5 and 1.25 are for memory accesses.
    @Test
    void memoryAccessesAreTakenOffAtEitherSize() {
        Results results = new Results();
        Cell few = Cell.of("entries", "one at a time", "100000 entries");
        Cell many = Cell.of("entries", "one at a time", "10000000 entries");
        String subject = "all places remembered";
        results.add(subject, few, Metric.P50, 2);
        results.add(subject, many, Metric.P50, 3);
        results.add(subject + ": its memory accesses alone", few, Metric.P50, 0.5);
        results.add(subject + ": its memory accesses alone", many, Metric.P50, 1.25);
        List<Bar> bars = ScalingCommand.bars(results);
        assertThat(bars.get(0).line()).endsWith(" | 1.50: entries, one at a time, 10000000 entries | for comparison");
        assertThat(bars.get(1).line()).endsWith(" | 1.17: entries, one at a time, 10000000 entries | holds");
        assertThat(bars.getLast().verdict()).isEqualTo(Bar.Verdict.NOT_MEASURED);
    }
}
