package io.leasehold.trials.driver;

import java.io.IOException;
import java.util.List;

/// A deployment with an application at work, as [TrialDriver] operates it. A method throws if it finds a fault.
///
/// @param <S> a step of a schedule
public interface Harness<S> {
    /// Starts the nodes and the application.
    void begin() throws IOException, InterruptedException;

    /// The steps of one scene come at once, each on a thread of its own.
    void carryOut(S step) throws IOException, InterruptedException;

    /// Ends the faults of a scene, and waits until the application works again.
    void recover(List<S> scene) throws IOException, InterruptedException;

    /// Stops the application, and checks what the nodes hold.
    void end() throws IOException, InterruptedException;
}
