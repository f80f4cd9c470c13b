package io.leasehold.simulation;

import io.leasehold.testkit.simulation.Simulation;
import org.jspecify.annotations.Nullable;

/// One scenario, played once from one seed.
///
/// @param operations how many operations the clients began
/// @param failure what went wrong, or `null`
/// @param simulation what it was played in, with its trace
record Play(Scenario scenario, long seed, long operations, @Nullable Throwable failure, Simulation simulation) {
    /// Plays it to the end.
    static Play of(Scenario scenario, long seed) {
        return of(scenario, seed, scenario.operations);
    }

    /// Plays it until the clients have begun `operationsMax` operations.
    static Play of(Scenario scenario, long seed, long operationsMax) {
        // Scenarios with one seed have nothing in common.
        Simulation simulation = new Simulation(seed * Scenario.values().length + scenario.ordinal());
        Stage[] stage = new Stage[1];
        Throwable failure = null;
        try {
            simulation.run(() -> {
                stage[0] = new Stage(simulation, seed, operationsMax, scenario.conditions);
                scenario.play.accept(stage[0]);
                stage[0].end();
            });
        } catch (AssertionError e) {
            failure = e;
        }
        return new Play(scenario, seed, stage[0] == null ? 0 : Math.min(operationsMax, stage[0].operations()), failure, simulation);
    }

    /// The same play with about as few operations as fail.
    Play shortest() {
        for (long few = 1; few < operations; few += 1 + few / 8) {
            Play shorter = of(scenario, seed, few);
            if (shorter.failure != null) {
                return shorter;
            }
        }
        return this;
    }

    /// What happened, for people.
    String report() {
        return "seed " + seed + " of " + scenario.text() + " fails after " + operations + " operations; the last that each process did:\n"
                + simulation.trace() + "\n" + simulation.stacks() + "\n" + message()
                + "\nagain: bin/leasehold simulate --scenario " + scenario.text() + " --seed " + seed + "\n";
    }

    /// The first line of the failure, or all of it where it is one of a history.
    String message() {
        Throwable cause = failure;
        if (cause != null && cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause == null) {
            return "";
        }
        StringBuilder text = new StringBuilder(cause.toString());
        for (StackTraceElement frame : cause.getStackTrace()) {
            if (frame.getClassName().startsWith("io.leasehold")) {
                text.append("\n    at ").append(frame);
            }
        }
        return text.toString();
    }
}
