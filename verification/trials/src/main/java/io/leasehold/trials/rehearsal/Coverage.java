package io.leasehold.trials.rehearsal;

import com.google.common.base.Strings;
import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// How often a structure of each kind has come through each action. For one thread.
final class Coverage {
    private final Table<Action, Kind, Integer> counts = TreeBasedTable.create();
    private long operations;
    private long stalls;

    void note(List<Plan.Structure> structures, List<Plan.Step> scene) {
        scene.forEach(step -> structures.forEach(structure -> counts.row(step.action()).merge(structure.kind(), 1, Integer::sum)));
    }

    void noteRun(long operationsOfRun, int stallsOfRun) {
        operations += operationsOfRun;
        stalls += stallsOfRun;
    }

    long operations() {
        return operations;
    }

    /// Those that a [StallBudget] has counted.
    long stalls() {
        return stalls;
    }

    @Override
    public String toString() {
        return Stream.concat(Stream.of(row("", Kind::toString)), Action.drawn()
                .map(action -> row(action.toString(), kind -> counts.row(action).getOrDefault(kind, 0).toString())))
                .collect(Collectors.joining("\n"));
    }

    private static String row(String title, Function<Kind, String> cell) {
        return Strings.padEnd(title, 16, ' ') + Stream.of(Kind.values())
                .map(kind -> Strings.padStart(cell.apply(kind), kind.toString().length() + 2, ' ')).collect(Collectors.joining());
    }
}
