package io.leasehold.testsupport.rounds;

/// One subject in one cell: what is run once a round.
///
/// @param stage the trials of one stage finish all their rounds before the next stage begins
public record Trial(String subject, Cell cell, Body body, int stage) {
    public Trial(String subject, Cell cell, Body body) {
        this(subject, cell, body, 0);
    }

    public Trial inStage(int number) {
        return new Trial(subject, cell, body, number);
    }

    /// What is measured.
    public interface Body {
        /// Runs for about so long and tells what it found.
        void run(long nanos, Sink sink) throws Exception;

        /// The same before anything counts.
        default void warmUp(long nanos) throws Exception {
            run(nanos, (_, _) -> {
            });
        }
    }

    /// Takes figures.
    public interface Sink {
        void add(Metric metric, double figure);
    }

    /// For people.
    String label() {
        return subject + ", " + cell.label();
    }
}
