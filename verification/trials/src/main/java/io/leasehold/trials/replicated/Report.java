package io.leasehold.trials.replicated;

import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What a torture of replicas has done and found. Only one thread uses it.
public final class Report {
    private final long seed;
    private final long beginNanos = System.nanoTime();
    final Map<Strike, Integer> strikes = new EnumMap<>(Strike.class);
    final Set<Path> snapshots = new HashSet<>();
    final Set<Path> segments = new HashSet<>();
    int refusals;
    int harmlessDamages;
    int rounds;
    long reads;
    long writes;
    long unknown;
    long increments;
    long elements;
    long holds;
    long lostHolds;
    @Nullable String failure;

    Report(long seed) {
        this.seed = seed;
    }

    /// Whether nothing was lost, doubled or stale, and the cluster recovered from every fault.
    public boolean hasPassed() {
        return failure == null;
    }

    double seconds() {
        return (System.nanoTime() - beginNanos) / 1e9;
    }

    @Override
    public String toString() {
        String kinds = strikes.entrySet().stream()
                .map(strike -> String.format(Locale.ROOT, "  %-28s%d", strike.getKey(), strike.getValue()))
                .collect(Collectors.joining("\n"));
        return String.format(Locale.ROOT, """
                rounds passed                 %,d in %.0f s, seed %d
                %s
                map reads, writes             %,d, %,d
                  writes of unknown outcome   %,d
                counter increments            %,d
                queue elements                %,d
                holds of the lock, lost ones  %,d, %,d
                snapshots seen on disk        %,d
                full log segments seen        %,d
                damaged nodes that refused    %,d
                  that started                %,d
                %s""", rounds, seconds(), seed, kinds, reads, writes, unknown, increments, elements, holds, lostHolds,
                snapshots.size(), segments.size(), refusals, harmlessDamages, hasPassed() ? "passed" : "FAILED: " + failure);
    }
}
