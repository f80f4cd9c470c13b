package io.leasehold.runner;

import java.io.Serializable;
import java.time.Duration;
import java.util.List;

/// What has come of a [Job].
///
/// @param failures the name and the exception of each test or container that has failed
/// @param skips the reason for each test that was skipped
/// @param processor the processor time of the JVM and of its children that have ended, where Linux tells it
/// @param hasOptimisedTests whether the job has left out tests with that tag
record Outcome(int passed, List<String> failures, List<String> skips, Duration elapsed, Duration processor, boolean hasOptimisedTests)
        implements Serializable {
    static Outcome failure(String reason, Duration elapsed) {
        return new Outcome(0, List.of(reason), List.of(), elapsed, Duration.ZERO, false);
    }

    boolean hasFailed() {
        return !failures.isEmpty();
    }
}
