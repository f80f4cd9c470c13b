package io.leasehold.benchmarks.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Progress;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Spread;
import io.leasehold.testsupport.rounds.Trial;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RoundsTest {
    private final List<String> ran = new ArrayList<>();
    private final List<Long> sizes = new ArrayList<>();
    private final Progress progress = new Progress(new PrintStream(new ByteArrayOutputStream()));

    private Trial trial(String subject, String cell) {
        return new Trial(subject, Cell.of("map", "one at a time", cell), (nanos, sink) -> {
            ran.add(subject + cell);
            sink.add(Metric.RATE, ran.size());
        });
    }

    private Results run(int rounds) throws Exception {
        List<Trial> trials = List.of(trial("x", "A"), trial("x", "B"), trial("y", "A"), trial("y", "B"));
        return new Rounds(trials, rounds, progress).run(Duration.ZERO, Duration.ofMillis(20));
    }

    @Test
    void roundsInterleave_andWhoBeginsChanges() throws Exception {
        run(2);
        assertThat(ran).containsExactly("yA", "xA", "yB", "xB", "xA", "yA", "xB", "yB", "yA", "xA", "yB", "xB");
    }

    @Test
    void warmUpRoundsDoNotCount() throws Exception {
        Results results = Rounds.inTurns(List.of(trial("x", "A")), 3, 2, Duration.ofMillis(20), new Results());
        assertThat(results.figures("x", Cell.of("map", "one at a time", "A"), Metric.RATE)).containsExactly(4.0, 5.0);
    }

    @Test
    void aStageFinishesBeforeTheNextBegins() throws Exception {
        new Rounds(List.of(trial("x", "B").inStage(1), trial("x", "A")), 2, progress).run(Duration.ZERO, Duration.ofMillis(20));
        assertThat(ran).containsExactly("xA", "xA", "xA", "xB", "xB", "xB");
    }

    /// Among three, each comes after each other one equally often.
    @Test
    void whoFollowsWhomChanges() throws Exception {
        new Rounds(List.of(trial("x", "A"), trial("y", "A"), trial("z", "A")), 6, progress).run(Duration.ZERO, Duration.ofMillis(20));
        List<String> counted = ran.subList(3, ran.size());
        Map<String, Long> followed = IntStream.range(0, counted.size()).filter(i -> i % 3 != 0).boxed()
                .collect(Collectors.groupingBy(i -> counted.get(i - 1) + counted.get(i), Collectors.counting()));
        assertThat(followed).hasSize(6).allSatisfy((_, times) -> assertThat(times).isEqualTo(2));
    }

    @Test
    void theFirstRoundDoesNotCount() throws Exception {
        Results results = run(2);
        assertThat(results.spread("x", Cell.of("map", "one at a time", "A"), Metric.RATE).orElseThrow()).isEqualTo(Spread.of(5, 10));
        assertThat(results.subjects()).containsExactly("x", "y");
    }

    @Test
    void tooLittleTimeIsRefused_withWhatItWouldTake() {
        Rounds rounds = new Rounds(List.of(trial("x", "A"), trial("y", "A")), 4, progress);
        assertThat(rounds.turn(Duration.ZERO, Duration.ofMillis(200))).isEqualTo(Rounds.TURN_MIN);
        // Two subjects, each with one group of cells.
        assertThat(rounds.turn(Duration.ofMillis(50), Duration.ofMillis(300))).isEqualTo(Rounds.TURN_MIN);
        assertThatThrownBy(() -> rounds.turn(Duration.ofSeconds(1), Duration.ofMillis(2199))).isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("2 trials in 5 rounds, after a warm-up of 2 s").hasMessageContaining("--seconds");
        assertThat(ran).isEmpty();
    }

    @Test
    void eachSubjectWarmsUpInEachGroup_forTheSameTime() throws Exception {
        Map<String, Long> nanos = new TreeMap<>();
        List<Trial> trials = new ArrayList<>();
        for (String subject : List.of("x", "y")) {
            // Three cells in one group, and one in another.
            for (Cell cell : List.of(Cell.of("map", "sync", "A"), Cell.of("map", "sync", "B"), Cell.of("map", "sync", "C"),
                    Cell.of("map", "window", "A"))) {
                trials.add(new Trial(subject, cell, new Trial.Body() {
                    @Override
                    public void warmUp(long some) {
                        assertThat(ran).as("rounds that count").isEmpty();
                        nanos.merge(subject + " " + cell.group(), some, Long::sum);
                        sizes.add(some);
                    }

                    @Override
                    public void run(long some, Trial.Sink sink) {
                        ran.add(subject);
                    }
                }));
            }
        }
        Duration warmUp = Duration.ofMillis(300);
        Duration turn = Duration.ofMillis(40);
        new Rounds(trials, 1, progress).run(warmUp, turn);
        // And one round, of a turn for each cell.
        assertThat(nanos).isEqualTo(Map.of("x map, sync", 420_000_000L, "x map, window", 340_000_000L,
                "y map, sync", 420_000_000L, "y map, window", 340_000_000L));
        assertThat(sizes).allMatch(some -> some <= turn.toNanos());
        assertThat(ran).hasSize(trials.size());
    }

    @Test
    void theUsualWarmUpTakesAQuarterOfTheTimeAtMost() {
        Rounds rounds = new Rounds(List.of(trial("x", "A"), trial("x", "B"), trial("y", "A"), trial("y", "B")), 4, progress);
        Duration usual = Duration.ofSeconds(3);
        assertThat(rounds.warmUp(usual, Duration.ofSeconds(600))).isEqualTo(usual);
        assertThat(rounds.warmUp(usual, Duration.ofSeconds(8))).isEqualTo(Duration.ofSeconds(1));
    }

    @Test
    void figuresGoToFilesAndPlots(@TempDir Path directory) throws Exception {
        Report report = new Report("sample", run(3));
        List<Path> tables = report.writeCsv(directory);
        assertThat(Files.readAllLines(tables.get(0))).contains("cell,subject,metric,rounds,lower quartile,median,upper quartile",
                "map/one at a time/A,x,ops/s,3,7.5,10.0,12.0");
        assertThat(Files.readAllLines(tables.get(1))).hasSize(1 + 2 * 2 * 3).contains("map/one at a time/A,x,ops/s,1,5.0");
        List<Path> plots = report.writePlots(directory);
        assertThat(plots).containsExactly(directory.resolve("sample-map-one-at-a-time.png"));
        assertThat(ImageIO.read(plots.getFirst().toFile()).getWidth()).isGreaterThan(500);
    }

    /// Not every subject is in every cell.
    @Test
    @Tag("long")
    void plotsHaveGaps(@TempDir Path directory) throws Exception {
        Results results = run(3);
        results.add("z", Cell.of("map", "one at a time", "B"), Metric.RATE, 7);
        assertThat(new Report("gaps", results).writePlots(directory)).hasSize(1).allMatch(Files::exists);
    }

    @Test
    void theTableTellsRatios() throws Exception {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        new Report("sample", run(3)).print(new PrintStream(printed), (subject, _) -> Optional.of("x").filter(x -> !x.equals(subject)));
        assertThat(printed.toString()).containsPattern("map, one at a time, A +x +10\\.0 +7\\.50 to 12\\.0 +ops/s")
                .containsPattern("map, one at a time, A +y .* 0\\.93 × x");
    }
}
