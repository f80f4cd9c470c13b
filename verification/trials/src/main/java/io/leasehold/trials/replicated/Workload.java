package io.leasehold.trials.replicated;

import java.util.List;

/// What clients do to one structure during a round, and the check of it afterwards.
interface Workload {
    /// One client's next operation. Its thread repeats it until the round ends.
    @FunctionalInterface
    interface Step {
        /// Returns whether the operation was acknowledged.
        boolean take();
    }

    /// The clients of a new round.
    List<Step> begin(int round);

    /// Checks the round, after its clients have stopped.
    ///
    /// @throws AssertionError if something was lost, doubled or stale
    void check();

    /// Checks in the end what [#check] does not.
    default void checkAllRounds() {
    }
}
