package io.leasehold.replication;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.replicated.Checkups;
import io.leasehold.structures.internal.replicated.Peers;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Place;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/// What the other members last said of themselves. Thread-safe.
final class Neighbours {
    private static final System.Logger LOG = System.getLogger(Neighbours.class.getName());
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    /// A node that is starting or busy misses a few polls.
    private static final int MISSES_PER_WARNING = 10;

    private final int self;
    private final Peers peers;
    private final LongSupplier clock;
    private final Map<Integer, Heard> heard = new ConcurrentHashMap<>();
    private final Map<Integer, Integer> misses = new ConcurrentHashMap<>();
    /// The members that have shown to be of a later release than 0.2.0, to which none returns.
    private final Set<Integer> upgraded = ConcurrentHashMap.newKeySet();
    private final Set<Integer> asking = ConcurrentHashMap.newKeySet();

    /// @param sinceNanos since when the node has responded each time
    /// @param support empty unless it was asked for
    private record Heard(long roomBytes, long sinceNanos, Optional<Answer.Support> support) {
    }

    Neighbours(int self, Peers peers, LongSupplier clock) {
        this.self = self;
        this.peers = peers;
        this.clock = clock;
    }

    /// Asks the other members in the background.
    ///
    /// @param aboutObjects whether to ask also which objects they can run
    void poll(boolean aboutObjects) {
        List<Integer> members = peers.holders(Place.CATALOGUE.group());
        heard.keySet().retainAll(members);
        misses.keySet().retainAll(members);
        upgraded.retainAll(members);
        for (int node : members) {
            if (node != self && asking.add(node)) {
                Threads.virtual("leasehold-neighbour").start(() -> ask(node, aboutObjects));
            }
        }
    }

    private void ask(int node, boolean aboutObjects) {
        try {
            Optional<Answer.Status> status = peers.describe(node, TIMEOUT).filter(said -> said.cluster() == peers.cluster());
            Heard before = heard.get(node);
            if (status.isPresent()) {
                misses.remove(node);
                if (!upgraded.contains(node) && Checkups.areKnownTo(peers, node, TIMEOUT)) {
                    upgraded.add(node);
                }
                heard.put(node, new Heard(status.get().roomBytes(), before != null ? before.sinceNanos : clock.getAsLong(),
                        aboutObjects ? peers.support(node, TIMEOUT) : Optional.empty()));
            } else {
                heard.remove(node);
                if (misses.merge(node, 1, Integer::sum) == MISSES_PER_WARNING) {
                    LOG.log(Level.WARNING, "node {0} does not respond to node {1}, or belongs to another cluster", String.valueOf(node),
                            String.valueOf(self));
                }
            }
        } catch (IllegalStateException _) {
            // This node is closing.
        } finally {
            asking.remove(node);
        }
    }

    boolean missesAny() {
        return !misses.isEmpty();
    }

    /// The others that respond.
    List<Integer> responding() {
        return List.copyOf(heard.keySet());
    }

    /// Whether a member of 0.2.0 may be running, which would stop at an authority of another length than the usual one.
    boolean mayIncludeEarlierRelease() {
        return peers.holders(Place.CATALOGUE.group()).stream()
                .anyMatch(node -> node != self && !upgraded.contains(node) && misses.getOrDefault(node, 0) < MISSES_PER_WARNING);
    }

    boolean hasRespondedFor(int node, Duration time) {
        Heard last = heard.get(node);
        return last != null && clock.getAsLong() - last.sinceNanos >= time.toNanos();
    }

    /// Whether a node has said that it has suspended no object of a group.
    boolean runsObjects(int node, int group) {
        Heard last = heard.get(node);
        return last != null && last.support.filter(support -> !support.suspendedGroups().contains(group)).isPresent();
    }

    /// The least room among the other nodes of a group that respond.
    long roomBytes(int group) {
        long least = Long.MAX_VALUE;
        for (int node : peers.layout().holders(group)) {
            Heard last = heard.get(node);
            least = last == null ? least : Math.min(least, last.roomBytes);
        }
        return least;
    }
}
