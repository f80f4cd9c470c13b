package io.leasehold.testsupport.rounds;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/// How many times as much one thing is as another.
///
/// It comes from pairs of figures that were measured one right after the other, so that what disturbs a machine for longer than that
/// disturbs both alike.
///
/// @param median of the pairs' ratios
/// @param low with [#high()], the bounds between which the median of many more pairs would lie, in 95 of 100 cases; with fewer than
///        six pairs, the least and the greatest ratio
public record Ratio(double median, double low, double high) {
    private static final double RISK = 0.025;

    /// Of figures with the same positions in both lists; there is at least one.
    public static Ratio of(List<Double> figures, List<Double> others) {
        double[] sorted = IntStream.range(0, Math.min(figures.size(), others.size())).mapToDouble(i -> figures.get(i) / others.get(i))
                .toArray();
        Arrays.sort(sorted);
        int rank = rank(sorted.length);
        return new Ratio(Spread.of(sorted).median(), sorted[rank], sorted[sorted.length - 1 - rank]);
    }

    /// How many of so many figures may be left out on either side. Each is below the true median as often as a coin shows heads.
    private static int rank(int count) {
        double chance = Math.pow(0.5, count);
        double risk = chance;
        int rank = 0;
        while (risk + chance * (count - rank) / (rank + 1) <= RISK) {
            chance *= (double) (count - rank) / (rank + 1);
            risk += chance;
            rank++;
        }
        return rank;
    }

    /// Whether `bar` lies between the bounds, so that it is not sure on which side of it the ratio is.
    public boolean mayBe(double bar) {
        return low < bar && bar < high;
    }

    /// This ratio for each of `count` things.
    public Ratio over(int count) {
        return new Ratio(median / count, low / count, high / count);
    }
}
