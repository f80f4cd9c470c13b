package io.leasehold.lease.internal.membership;

import io.leasehold.lease.ClusterMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// What one client has seen of the nodes of a cluster, and which of them it suspects to be gone. For one thread.
///
/// The rule is the observer's own, and no clocks are compared: a node is suspected when its registration was the same at every
/// look for [#SILENCE_PERIODS] of its periods. Only time between two looks that succeeded counts, and of that no more than
/// [#LOOK_SHARE] of a period a look: while the board is away, or the observer itself, nobody becomes suspect.
public final class Sightings {
    /// How often to look, as a part of a period.
    static final int LOOK_SHARE = 4;
    /// With the time between a beat and the look that sees it, and the look that finds the silence too long, fewer than three.
    private static final double SILENCE_PERIODS = 2.25;

    private final Map<Integer, Sighting> seen = new TreeMap<>();
    private long lookedNanos;

    /// @param silentNanos for how long it has not changed
    /// @param isAdopted whether the silence comes from a summary, so that the registration's heartbeat is out of date
    private record Sighting(Registration registration, long silentNanos, boolean isAdopted) {
        boolean isSuspect() {
            return silentNanos >= suspectNanos();
        }

        long suspectNanos() {
            return (long) (SILENCE_PERIODS * registration.period().toNanos());
        }

        long lookNanos() {
            return registration.period().toNanos() / LOOK_SHARE;
        }
    }

    /// @param nowNanos when looking begins
    public Sightings(long nowNanos) {
        lookedNanos = nowNanos;
    }

    /// Takes what a look at the board has shown.
    ///
    /// @param found by number; a node whose registration is not there has not given a sign of life either
    /// @param nowNanos when it was looked
    public void look(Map<Integer, Registration> found, long nowNanos) {
        long passed = nowNanos - lookedNanos;
        lookedNanos = nowNanos;
        seen.replaceAll((_, sighting) -> new Sighting(sighting.registration,
                sighting.silentNanos + Math.min(passed, 2 * sighting.lookNanos()), sighting.isAdopted));
        found.forEach((number, registration) -> {
            Sighting before = seen.get(number);
            if (before != null && before.isAdopted && before.registration.epoch() == registration.epoch()) {
                seen.put(number, new Sighting(registration, before.silentNanos, false));
            } else if (before == null || !before.registration.equals(registration)) {
                seen.put(number, new Sighting(registration, 0, false));
            }
        });
    }

    /// Takes over the verdicts of a summary on the nodes that it [#knows].
    void adopt(Summary summary) {
        for (Summary.Node node : summary.nodes()) {
            seen.computeIfPresent(node.number(), (_, known) -> known.registration.epoch() != node.epoch() ? known
                    : new Sighting(known.registration, node.isSuspect() ? known.suspectNanos() : 0, true));
        }
    }

    /// Whether it has the registration of this run of the node.
    boolean knows(Summary.Node node) {
        Sighting known = seen.get(node.number());
        return known != null && known.registration.epoch() == node.epoch();
    }

    int size() {
        return seen.size();
    }

    /// All nodes that were ever seen, by number.
    public List<ClusterMember> members() {
        List<ClusterMember> members = new ArrayList<>();
        seen.forEach((number, sighting) -> members.add(new ClusterMember(number, sighting.registration.address(),
                sighting.registration.epoch(), sighting.registration.memoryBytes(), sighting.isSuspect())));
        return members;
    }

    /// How long to wait before the next look.
    public Duration pause(Duration longest) {
        return Duration.ofNanos(seen.values().stream().mapToLong(Sighting::lookNanos).reduce(longest.toNanos(), Math::min));
    }
}
