package io.leasehold.structures.internal.node.work;

import io.leasehold.structures.internal.replicated.protocol.Spec;

/// Represents the state of a built-in object that the time of its log changes, and for which clients wait. It must be as deterministic as
/// its type.
public interface TimedState {
    /// A type whose states depend on what the catalogue says of their objects.
    interface Factory<S> {
        S create(Spec spec);
    }

    /// Sets the time, which never goes back, and does a bounded part of what is due.
    void advance(long timeMicros);

    /// Comes after each [#advance] once no replica is of 0.3.0, which follows other rules.
    void followCurrentRules();

    /// Takes the settings of a spec that has changed.
    void configure(Spec spec);

    /// When [#advance] next has something to do.
    long dueMicros();

    /// Whether a client that waits for the first or for the second of its two conditions should try again.
    boolean isReady(boolean isSecond);

    /// Captures the pieces that a dump holds of it. Another thread reads them.
    Iterable<byte[]> export();
}
