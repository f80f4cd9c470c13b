package io.leasehold.trials.soak;

import java.util.List;
import java.util.stream.Stream;

/// What the long-lived maps and the queue must contain. Its size does not grow with the length of the run. Thread-safe.
record Ledger(List<KeyLedger> keys, QueueLedger queue) {
    static Ledger empty() {
        return new Ledger(Stream.generate(KeyLedger::new).limit((long) Plan.DRIVERS * Plan.KEYS_PER_DRIVER).toList(), new QueueLedger());
    }

    /// The bytes of all values and elements.
    long liveBytes() {
        return keys.stream().mapToLong(KeyLedger::liveBytes).sum() + queue.liveBytes();
    }
}
