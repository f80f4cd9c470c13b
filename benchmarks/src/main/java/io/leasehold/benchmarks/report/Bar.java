package io.leasehold.benchmarks.report;

import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Ratio;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/// Something that is wanted of the results, and what came of it.
///
/// @param wanted the bar, in words
/// @param figure what was measured, in words
/// @param verdict whether it holds
public record Bar(String wanted, String figure, Verdict verdict) {
    public enum Verdict {
        HOLDS("holds"), FALLS_SHORT("falls short"), NOT_MEASURED("not measured"),
        /// There is no bar for it: it is to be seen beside one.
        TOLD("for comparison");

        private final String text;

        Verdict(String text) {
            this.text = text;
        }
    }

    /// In every one of `cells` a ratio has to be at least `least`; the smallest decides. A cell for which there is none counts as
    /// not measured, and so does a bar without any.
    public static Bar atLeast(String wanted, double least, List<Cell> cells, Function<Cell, Optional<Ratio>> ratio) {
        return judge(wanted, cells, ratio, least, Comparator.naturalOrder());
    }

    /// In every one of `cells` a ratio may be at most `most`; the greatest decides.
    public static Bar atMost(String wanted, double most, List<Cell> cells, Function<Cell, Optional<Ratio>> ratio) {
        return judge(wanted, cells, ratio, most, Comparator.reverseOrder());
    }

    /// A ratio of one cell that nothing is wanted of.
    public static Bar told(String what, Cell cell, Optional<Ratio> ratio) {
        return ratio.map(figure -> new Bar(what, text(figure) + ": " + cell.label(), Verdict.TOLD))
                .orElse(new Bar(what, "-", Verdict.NOT_MEASURED));
    }

    private static String text(Ratio figure) {
        String bounds = figure.low() < figure.high() ? String.format(Locale.ROOT, " (%.3g to %.3g)", figure.low(), figure.high()) : "";
        return String.format(Locale.ROOT, "%.3g", figure.median()) + bounds;
    }

    private static Bar judge(String wanted, List<Cell> cells, Function<Cell, Optional<Ratio>> ratio, double bar,
            Comparator<Double> worstFirst) {
        Optional<Cell> worst = cells.stream().filter(cell -> ratio.apply(cell).isPresent())
                .min(Comparator.comparing(cell -> ratio.apply(cell).orElseThrow().median(), worstFirst));
        if (worst.isEmpty()) {
            return new Bar(wanted, "-", Verdict.NOT_MEASURED);
        }
        Ratio figure = ratio.apply(worst.get()).orElseThrow();
        long measured = cells.stream().filter(cell -> ratio.apply(cell).isPresent()).count();
        String where = (measured > 1 ? ", the worst of " + measured : "") + ": " + worst.get().label();
        String text = text(figure) + where + (figure.mayBe(bar) ? ", but more rounds might say otherwise" : "");
        boolean holds = worstFirst.compare(figure.median(), bar) >= 0;
        return new Bar(wanted, text, holds ? Verdict.HOLDS : Verdict.FALLS_SHORT);
    }

    /// For people, one line.
    public String line() {
        return wanted + " | " + figure + " | " + verdict.text;
    }
}
