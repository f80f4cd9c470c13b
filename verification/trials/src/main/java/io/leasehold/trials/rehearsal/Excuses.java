package io.leasehold.trials.rehearsal;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// When the schedule lets calls fail, and for which reasons. Thread-safe.
final class Excuses {
    /// Clients reconnect with a backoff, memory leaves its quarantine, and nodes take up changed files.
    private static final long GRACE_NANOS = 5_000_000_000L;

    private final List<Excuse> all = new CopyOnWriteArrayList<>();

    private record Excuse(Harm harm, Span span) {
    }

    /// Holds until [#endAll].
    synchronized void begin(Harm harm) {
        boolean isSecond = harm == Harm.ONE_NODE_AWAY && covers(harm, Span.now());
        all.add(new Excuse(isSecond ? Harm.OUTAGE : harm, new Span()));
    }

    void endAll() {
        all.stream().map(Excuse::span).filter(span -> span.end() == Span.NEVER).forEach(Span::finish);
    }

    /// Whether the run has had nothing but one such harm, which has begun after that time.
    boolean isFirstAndOnly(Harm harm, long after) {
        return all.size() == 1 && all.getFirst().harm == harm && all.getFirst().span.begin > after;
    }

    /// Whether that harm may have met a call which has run from `begin` until now.
    boolean covers(Harm harm, long begin) {
        return all.stream().anyMatch(excuse -> excuse.harm == harm && excuse.span.end() > begin - GRACE_NANOS);
    }
}
