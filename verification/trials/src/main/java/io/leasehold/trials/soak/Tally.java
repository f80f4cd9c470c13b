package io.leasehold.trials.soak;

import io.leasehold.trials.driver.Journal;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// What a soak has done and found. Thread-safe.
final class Tally {
    private final Map<Response.Outcome, Long> outcomes = new EnumMap<>(Response.Outcome.class);
    private final Map<Disturbance.Kind, Integer> disturbances = new EnumMap<>(Disturbance.Kind.class);
    private final Journal journal = Journal.fromNow();
    private int beyondSessionTerm;
    private int processes;
    private int sessionsOutlived;
    private int structures;
    private String memory = "not measured";

    synchronized void count(Verb verb, Response.Outcome outcome) {
        outcomes.merge(outcome, 1L, Long::sum);
        if (verb == Verb.CYCLE && outcome == Response.Outcome.ACKNOWLEDGED) {
            structures++;
        }
    }

    synchronized void count(Disturbance disturbance) {
        disturbances.merge(disturbance.kind(), 1, Integer::sum);
        if (disturbance.length().compareTo(Plan.SESSION_TERM) > 0) {
            beyondSessionTerm++;
        }
    }

    synchronized void countProcess() {
        processes++;
    }

    synchronized void countSessionOutlived() {
        sessionsOutlived++;
    }

    synchronized void noteMemory(String text) {
        memory = text;
    }

    Journal journal() {
        return journal;
    }

    /// Records a violation, which ends the soak.
    void find(String what) {
        journal.abort("the soak", what);
    }

    List<String> findings() {
        return journal.findings();
    }

    boolean hasFindings() {
        return journal.isAborted();
    }

    synchronized long operations(Response.Outcome outcome) {
        return outcomes.getOrDefault(outcome, 0L);
    }

    synchronized int kills() {
        return disturbances(Disturbance.Kind.KILL);
    }

    synchronized int outages() {
        return disturbances.values().stream().mapToInt(Integer::intValue).sum() - kills();
    }

    synchronized int sessionsOutlived() {
        return sessionsOutlived;
    }

    private int disturbances(Disturbance.Kind kind) {
        return disturbances.getOrDefault(kind, 0);
    }

    synchronized String progress() {
        return String.format(Locale.ROOT, "%,d acknowledged, %d kills, %d pauses or outages, %d sessions outlived",
                operations(Response.Outcome.ACKNOWLEDGED), kills(), outages(), sessionsOutlived);
    }

    synchronized String report() {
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
                %s""", kills(), outages(), beyondSessionTerm, disturbances(Disturbance.Kind.PAUSE_CLIENT),
                disturbances(Disturbance.Kind.PAUSE_NODE), disturbances(Disturbance.Kind.CUT), disturbances(Disturbance.Kind.HOLD),
                operations(Response.Outcome.ACKNOWLEDGED), operations(Response.Outcome.UNKNOWN), operations(Response.Outcome.UNAVAILABLE),
                operations(Response.Outcome.FULL), operations(Response.Outcome.TIMED_OUT),
                structures, processes, sessionsOutlived, memory,
                journal.failure().map(failure -> "FAILED: " + failure).orElse("passed"));
    }
}
