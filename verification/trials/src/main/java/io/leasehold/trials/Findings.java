package io.leasehold.trials;

import io.leasehold.rdma.Link;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// What a torture has done and found. For one thread.
final class Findings {
    private final long seed;
    private final Map<Link, Integer> killed = new EnumMap<>(Link.class);
    private final Map<Link, Integer> stopped = new EnumMap<>(Link.class);
    private final List<String> complaints = new ArrayList<>();
    int rounds;
    int nodesKilled;
    int nodesStopped;
    long answers;
    long longestStallNanos;
    long lost;
    int leaks;

    Findings(long seed) {
        this.seed = seed;
    }

    void killed(Link link) {
        killed.merge(link, 1, Integer::sum);
    }

    void stopped(Link link) {
        stopped.merge(link, 1, Integer::sum);
    }

    /// Something that must not be.
    void complain(String what) {
        complaints.add(what);
    }

    /// What must not be, and was.
    List<String> complaints() {
        return List.copyOf(complaints);
    }

    /// What to show while it goes on.
    String progress(int of) {
        return String.format(Locale.ROOT, "round %,d of %,d: %,d operations acknowledged, lost %d, longest stall %.2f s, leaks %d", rounds,
                of, answers, lost, longestStallNanos / 1e9, leaks);
    }

    /// A screen for the end.
    String report(double seconds) {
        return String.format(Locale.ROOT, """
                rounds                        %,d in %.0f s, seed %d
                  clients killed              %s
                  clients stopped             %s
                  nodes killed, stopped       %d, %d
                acknowledged operations       %,d
                  lost or contradicted        %d
                longest stall of a survivor   %.2f s for each who was struck, of %.2f s that a lease lasts
                leaks                         %d
                %s""", rounds, seconds, seed, killed, stopped, nodesKilled, nodesStopped, answers, lost, longestStallNanos / 1e9,
                Torture.LEASE.toMillis() / 1e3, leaks, complaints.isEmpty() ? "passed" : "FAILED: " + String.join("\n", complaints));
    }
}
