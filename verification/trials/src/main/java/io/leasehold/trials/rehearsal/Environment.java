package io.leasehold.trials.rehearsal;

import io.leasehold.structures.Leasehold;
import io.leasehold.trials.driver.Harness;

/// The nodes of a rehearsal, and whoever carries out its steps.
interface Environment extends Harness<Plan.Step>, AutoCloseable {
    /// A client of the application, which closes with the environment.
    ///
    /// @param number from 0
    Leasehold connect(int number);

    /// A client that may also destroy.
    Leasehold connectAsOperator();

    /// Comes before the first scene, when the application is at work.
    default void prepare() {
    }

    /// Comes after the last scene, before the application stops and reads all that the structures hold.
    default void settle() {
    }

    @Override
    void close();
}
