package io.leasehold.structures;

import java.util.List;
import java.util.Optional;

/// The participants of a [RemoteElection] at one moment. Views of one election with the same number are the same for all clients.
/// Immutable, if its values are.
///
/// @param <V> what a participant tells the others about itself
public final class ElectionView<V> {
    private final long number;
    private final List<V> participants;
    private final boolean hasLeader;

    ElectionView(long number, List<V> participants, boolean hasLeader) {
        this.number = number;
        this.participants = participants;
        this.hasLeader = hasLeader;
    }

    /// A later view has a greater number, with gaps. Two views can differ in their numbers alone, as after a fail-over or without
    /// participants. On volatile nodes, growth through a restart rests on the nodes' wall clocks.
    public long number() {
        return number;
    }

    /// Their values, the oldest first. The list is unmodifiable.
    public List<V> participants() {
        return participants;
    }

    /// The oldest participant, unless it still has to wait until an earlier leader has given up.
    public Optional<V> leader() {
        return hasLeader ? Optional.of(participants.getFirst()) : Optional.empty();
    }

    @Override
    public String toString() {
        return "view " + number + " of " + participants + (hasLeader ? "" : " without a leader");
    }
}
