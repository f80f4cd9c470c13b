package io.leasehold.spring;

import java.util.function.Consumer;

/// Says when a change of a cache takes effect.
interface Commits {
    Commits AT_ONCE = (change, _) -> change.run();

    /// Runs `change` now or after the thread's transaction has committed, or else passes to `otherwise` whether that may have committed.
    void after(Runnable change, Consumer<Boolean> otherwise);

    /// Whether a change of this thread would wait for a commit.
    default boolean defers() {
        return false;
    }
}
