package io.leasehold.testsupport.rounds;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Runs trials in interleaved rounds: in each, all cells, and in each cell all subjects one right after the other, so that what
/// disturbs the machine disturbs all alike. All begin equally often, and follow each other equally often: a turn may leave work behind
/// that the next one bears.
///
/// Before the rounds comes a warm-up, for the compilers: each subject is a process of its own, or several, and compiles for itself
/// what it runs, so each has the same time for each group of cells, shared among these. The first round belongs to it as well.
/// Nothing of it counts.
public final class Rounds {
    /// A shorter turn would measure its own beginning.
    public static final Duration TURN_MIN = Duration.ofMillis(20);
    /// The warm-up takes no larger part of the time, unless more is asked for.
    private static final int WARM_UP_PARTS_MIN = 4;

    private final List<Trial> trials;
    private final int rounds;
    private final Progress progress;

    public Rounds(List<Trial> trials, int rounds, Progress progress) {
        if (rounds < 1) {
            throw new IllegalArgumentException(rounds + " rounds; at least 1");
        }
        this.trials = trials;
        this.rounds = rounds;
        this.progress = progress;
    }

    /// The warm-up of each subject in each group of cells: `usual`, or less if that would be more than a quarter of `budget`.
    public Duration warmUp(Duration usual, Duration budget) {
        Duration most = budget.dividedBy((long) WARM_UP_PARTS_MIN * Math.max(1, groupSizes().size()));
        return most.compareTo(usual) < 0 ? most : usual;
    }

    /// How long each turn takes if all of them, and the warm-up before, take `budget`.
    ///
    /// @param warmUp of each subject in each group of cells
    /// @throws IllegalArgumentException if that is too short to measure anything
    public Duration turn(Duration warmUp, Duration budget) {
        long turns = (long) trials.size() * (rounds + 1);
        Duration left = budget.minus(warmUp.multipliedBy(groupSizes().size()));
        Duration turn = turns == 0 ? Duration.ZERO : left.dividedBy(turns);
        if (turn.compareTo(TURN_MIN) < 0) {
            throw new IllegalArgumentException(("%d trials in %d rounds, after a warm-up of %d s, do not fit the %d s that are left: "
                    + "give them %d more with --seconds, or choose fewer, see --help").formatted(trials.size(), rounds + 1,
                            budget.minus(left).toSeconds(), Math.max(0, budget.toSeconds()),
                            TURN_MIN.multipliedBy(turns).minus(left).toSeconds() + 1));
        }
        return turn;
    }

    /// Runs all of them, each for `turn` a round; a trial that fails, fails everything.
    ///
    /// @param warmUp of each subject in each group of cells
    public Results run(Duration warmUp, Duration turn) throws Exception {
        long nanos = turn.toNanos();
        Results results = new Results();
        progress.begin(warmUp.toNanos() * groupSizes().size() + (long) trials.size() * (rounds + 1) * nanos);
        for (List<Trial> stage : trials.stream().collect(Collectors.groupingBy(Trial::stage, TreeMap::new, Collectors.toList())).values()) {
            warmUp(stage, warmUp.toNanos(), nanos);
            run(stage, 1, nanos, results);
        }
        progress.end();
        return results;
    }

    /// Runs trials of one stage in `warmUpRounds` that do not count and `rounds` that do, and adds their figures to `results`.
    ///
    /// @param turn ignored by a trial that does a fixed amount of work
    public static Results inTurns(List<Trial> trials, int warmUpRounds, int rounds, Duration turn, Results results) throws Exception {
        Progress progress = new Progress(System.err);
        progress.begin((long) trials.size() * (warmUpRounds + rounds) * turn.toNanos());
        new Rounds(trials, rounds, progress).run(trials, warmUpRounds, turn.toNanos(), results);
        progress.end();
        return results;
    }

    private void run(List<Trial> stage, int warmUpRounds, long nanos, Results results) throws Exception {
        for (int round = 1 - warmUpRounds; round <= rounds; round++) {
            for (Trial trial : order(stage, round)) {
                if (round <= 0) {
                    warmUp(trial, nanos);
                } else {
                    progress.step("round " + round + " of " + rounds + ": " + trial.label(), nanos);
                    trial.body().run(nanos, (metric, figure) -> results.add(trial.subject(), trial.cell(), metric, figure));
                }
            }
        }
    }

    /// In turns as long as those that follow, or shorter if that is all.
    private void warmUp(List<Trial> stage, long nanosEach, long turnNanos) throws Exception {
        Map<List<String>, Long> sizes = groupSizes();
        boolean isOver = nanosEach == 0;
        for (long before = 0; !isOver; before += turnNanos) {
            isOver = true;
            for (Trial trial : order(stage, 0)) {
                long left = nanosEach / sizes.get(group(trial)) - before;
                if (left > 0) {
                    warmUp(trial, Math.min(left, turnNanos));
                    isOver = false;
                }
            }
        }
    }

    private void warmUp(Trial trial, long nanos) throws Exception {
        progress.step("warm-up: " + trial.label(), nanos);
        trial.body().warmUp(nanos);
    }

    private static List<String> group(Trial trial) {
        return List.of(trial.subject(), trial.cell().group());
    }

    /// How many trials each subject has in each group of cells.
    private Map<List<String>, Long> groupSizes() {
        return trials.stream().collect(Collectors.groupingBy(Rounds::group, Collectors.counting()));
    }

    /// The trials of a stage in the order of a round.
    private static List<Trial> order(List<Trial> stage, int round) {
        Map<Cell, List<Trial>> cells = stage.stream().collect(
                Collectors.groupingBy(Trial::cell, LinkedHashMap::new, Collectors.toCollection(ArrayList::new)));
        cells.values().forEach(together -> {
            Collections.rotate(together, round - 1);
            if ((round - 1) / together.size() % 2 != 0) {
                Collections.reverse(together);
            }
        });
        return cells.values().stream().flatMap(List::stream).toList();
    }
}
