package io.leasehold.testsupport.rounds;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// What was measured: for each subject, cell and metric one figure a round. Keeps the order in which things first came.
public final class Results {
    private record Key(String subject, Cell cell, Metric metric) {
    }

    /// One series.
    public record Series(String subject, Cell cell, Metric metric, List<Double> figures) {
        public Spread spread() {
            return Spread.of(figures.stream().mapToDouble(Double::doubleValue).toArray());
        }
    }

    private final Map<Key, List<Double>> figures = new LinkedHashMap<>();

    public Results() {
    }

    public void add(String subject, Cell cell, Metric metric, double figure) {
        figures.computeIfAbsent(new Key(subject, cell, metric), _ -> new ArrayList<>()).add(figure);
    }

    public Collection<Series> series() {
        return figures.entrySet().stream()
                .map(entry -> new Series(entry.getKey().subject(), entry.getKey().cell(), entry.getKey().metric(), entry.getValue()))
                .toList();
    }

    public Set<Cell> cells() {
        Set<Cell> cells = new LinkedHashSet<>();
        figures.keySet().forEach(key -> cells.add(key.cell()));
        return cells;
    }

    /// The cells with all of `parts`.
    public List<Cell> cellsWith(String... parts) {
        return cells().stream().filter(cell -> cell.parts().containsAll(List.of(parts))).toList();
    }

    public Set<String> subjects() {
        Set<String> subjects = new LinkedHashSet<>();
        figures.keySet().forEach(key -> subjects.add(key.subject()));
        return subjects;
    }

    /// The subjects of a cell.
    public List<String> subjects(Cell cell) {
        return subjects().stream().filter(subject -> figures.keySet().stream()
                .anyMatch(key -> key.subject().equals(subject) && key.cell().equals(cell))).toList();
    }

    /// How a subject did, if it was measured.
    public Optional<Spread> spread(String subject, Cell cell, Metric metric) {
        return Optional.ofNullable(figures.get(new Key(subject, cell, metric)))
                .map(series -> Spread.of(series.stream().mapToDouble(Double::doubleValue).toArray()));
    }

    /// The median of a subject's figures in a cell, or NaN if it has none.
    public double median(String subject, Cell cell, Metric metric) {
        return spread(subject, cell, metric).map(Spread::median).orElse(Double.NaN);
    }

    /// What was measured of a subject in a cell, round by round; nothing if it was not.
    public List<Double> figures(String subject, Cell cell, Metric metric) {
        return List.copyOf(figures.getOrDefault(new Key(subject, cell, metric), List.of()));
    }

    /// By how many times a subject is better than another, round by round, if both were measured.
    public Optional<Ratio> advantage(String subject, String other, Cell cell, Metric metric) {
        return metric.isHigherBetter() ? ratio(subject, cell, other, cell, metric) : ratio(other, cell, subject, cell, metric);
    }

    /// How many times as much the figures of a subject in a cell are as those of another, round by round, if both were measured.
    public Optional<Ratio> ratio(String subject, Cell cell, String other, Cell otherCell, Metric metric) {
        List<Double> mine = figures.get(new Key(subject, cell, metric));
        List<Double> its = figures.get(new Key(other, otherCell, metric));
        return mine == null || its == null ? Optional.empty() : Optional.of(Ratio.of(mine, its));
    }

    /// The best of the subjects that `isRival` names, by its median.
    public Optional<String> best(Cell cell, Metric metric, Predicate<String> isRival) {
        return subjects(cell).stream().filter(isRival).filter(subject -> spread(subject, cell, metric).isPresent())
                .reduce((best, next) -> advantage(next, best, cell, metric).orElseThrow().median() > 1 ? next : best);
    }
}
