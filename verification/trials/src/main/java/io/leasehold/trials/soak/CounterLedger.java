package io.leasehold.trials.soak;

import java.util.Optional;

/// The values that one component of a counter may have. Not thread-safe.
///
/// All threads merge into the same counters, but each adds to its own component. So every acknowledged merge settles the earlier ones
/// that were in doubt, and doubts cannot pile up to hide a merge that was applied twice.
final class CounterLedger {
    private long known;
    private int inDoubt;

    /// Records an increment, and returns what is wrong with its result.
    Optional<String> incremented(Response response) {
        if (!response.isAcknowledged()) {
            inDoubt += response.outcome().hadNoEffect() ? 0 : 1;
            return Optional.empty();
        }
        long least = known + 1;
        long most = least + inDoubt;
        known = response.result().orElseThrow();
        inDoubt = 0;
        return known >= least && known <= most ? Optional.empty()
                : Optional.of("a merge was " + (known < least ? "lost" : "applied twice") + ": the count is " + known + ", not " + least
                        + " to " + most);
    }
}
