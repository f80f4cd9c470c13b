package io.leasehold.trials.driver;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Stopwatch;
import com.google.common.collect.EvictingQueue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// What a run has done, and what it has found. Thread-safe.
public final class Journal {
    private static final int LINES_MAX = 1000;
    private static final int FINDINGS_MAX = 20;
    private static final int SORT_CHARS = 50;

    private final Supplier<String> clock;
    private final Consumer<String> progress;
    // Guarded by this.
    private final Queue<String> lines = EvictingQueue.create(LINES_MAX);
    /// The first of each sort.
    private final Map<String, String> findings = new LinkedHashMap<>();
    private boolean isAborted;

    /// @param clock tells the time for a line or a finding
    /// @param progress gets each line
    public Journal(Supplier<String> clock, Consumer<String> progress) {
        this.clock = clock;
        this.progress = progress;
    }

    /// A silent one that counts seconds from now.
    public static Journal fromNow() {
        Stopwatch watch = Stopwatch.createStarted();
        return new Journal(() -> String.format(Locale.ROOT, "%.3f", watch.elapsed().toMillis() / 1e3), _ -> { });
    }

    /// Adds a line to the schedule.
    public synchronized void note(String line) {
        String timed = clock.get() + " " + line;
        lines.add(timed);
        progress.accept(timed);
    }

    /// Notes a fault after which the run goes on, so that it hides no other.
    public synchronized void find(String who, String what) {
        if (findings.size() < FINDINGS_MAX) {
            findings.putIfAbsent(CharMatcher.inRange('0', '9').removeFrom(Ascii.truncate(what, SORT_CHARS, "")),
                    who + " at " + clock.get() + ": " + what.stripTrailing());
        }
    }

    /// Notes a fault that ends the run.
    public synchronized void abort(String who, String what) {
        isAborted = true;
        find(who, what);
    }

    /// Whether a fault has ended the run.
    public synchronized boolean isAborted() {
        return isAborted;
    }

    /// The findings so far.
    public synchronized List<String> findings() {
        return List.copyOf(findings.values());
    }

    /// The findings and the schedule, unless the run has found nothing.
    public synchronized Optional<String> failure() {
        return findings.isEmpty() ? Optional.empty() : Optional.of(Stream.concat(findings.values().stream(),
                lines.stream().map(line -> "  " + line)).collect(Collectors.joining("\n")));
    }
}
