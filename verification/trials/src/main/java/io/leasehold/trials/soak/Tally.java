package io.leasehold.trials.soak;

import com.google.common.util.concurrent.AtomicLongMap;
import io.leasehold.trials.driver.Journal;
import io.leasehold.trials.soak.Disturbance.Kind;
import io.leasehold.trials.soak.Response.Outcome;
import java.util.Locale;

/// What a soak has done and found. Thread-safe.
final class Tally {
    private final AtomicLongMap<Enum<?>> counts = AtomicLongMap.create();
    private final Journal journal = Journal.fromNow();
    private volatile String memory = "not measured";

    /// What is counted beside the outcomes of operations and the kinds of disturbance.
    enum Event { BEYOND_SESSION_TERM, PROCESS, SESSION_OUTLIVED, STRUCTURE }

    void count(Enum<?> what) {
        counts.incrementAndGet(what);
    }

    void count(Verb verb, Outcome outcome) {
        count(outcome);
        if (verb == Verb.CYCLE && outcome == Outcome.ACKNOWLEDGED) {
            count(Event.STRUCTURE);
        }
    }

    void count(Disturbance disturbance) {
        count(disturbance.kind());
        if (disturbance.length().compareTo(Plan.SESSION_TERM) > 0) {
            count(Event.BEYOND_SESSION_TERM);
        }
    }

    void noteMemory(String text) {
        memory = text;
    }

    Journal journal() {
        return journal;
    }

    /// Records a violation, which ends the soak.
    void find(String what) {
        journal.abort("the soak", what);
    }

    boolean hasFindings() {
        return journal.isAborted();
    }

    long of(Enum<?> what) {
        return counts.get(what);
    }

    long outages() {
        return Disturbance.OUTAGES.stream().mapToLong(this::of).sum();
    }

    String progress() {
        return String.format(Locale.ROOT, "%,d acknowledged, %d kills, %d pauses or outages, %d sessions outlived",
                of(Outcome.ACKNOWLEDGED), of(Kind.KILL), outages(), of(Event.SESSION_OUTLIVED));
    }

    String report() {
        return String.format(Locale.ROOT, """
                clients killed               %d
                pauses and outages           %d, of which %d exceeded the session term
                  client paused, node paused %d, %d
                  connections cut, held      %d, %d
                operations acknowledged      %,d
                  outcome unknown            %,d
                  node unavailable, full     %,d, %,d
                  timed out                  %,d
                short-lived structures       %,d
                long-lived handles           opened once in each of %d processes; they outlived %d sessions
                used memory                  %s
                %s""", of(Kind.KILL), outages(), of(Event.BEYOND_SESSION_TERM), of(Kind.PAUSE_CLIENT),
                of(Kind.PAUSE_NODE), of(Kind.CUT), of(Kind.HOLD),
                of(Outcome.ACKNOWLEDGED), of(Outcome.UNKNOWN), of(Outcome.UNAVAILABLE),
                of(Outcome.FULL), of(Outcome.TIMED_OUT),
                of(Event.STRUCTURE), of(Event.PROCESS), of(Event.SESSION_OUTLIVED), memory,
                journal.failure().map(failure -> "FAILED: " + failure).orElse("passed"));
    }
}
