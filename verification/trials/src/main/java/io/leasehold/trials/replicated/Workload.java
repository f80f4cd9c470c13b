package io.leasehold.trials.replicated;

import java.util.List;
import java.util.function.BooleanSupplier;

/// What clients do to one structure during a round, and the check of it afterwards.
interface Workload {
    /// The clients of a new round. Each makes one operation, and returns whether that was acknowledged.
    List<BooleanSupplier> begin(int round);

    /// Checks the round, after its clients have stopped.
    ///
    /// @throws AssertionError if something was lost, doubled or stale
    void check();

    /// Checks in the end what [#check] does not.
    default void checkAllRounds() {
    }
}
