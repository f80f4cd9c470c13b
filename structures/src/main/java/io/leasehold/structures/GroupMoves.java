package io.leasehold.structures;

import com.google.common.base.Preconditions;
import io.leasehold.rdma.internal.shared.InternalApi;
import io.leasehold.structures.internal.replicated.ClusterClient;
import io.leasehold.structures.internal.replicated.MovePlan;
import io.leasehold.structures.internal.replicated.Survey;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.retry.Deadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Moves the Raft groups of a durable cluster while its clients go on working. It only tells the catalogue where a group is to be, and
/// waits. The members carry that out by themselves, so a call that fails or is interrupted loses nothing, and can be repeated.
@InternalApi
public final class GroupMoves {
    /// Each move writes and sends a snapshot, which takes disk and network from the clients.
    private static final int MOVES_AT_ONCE = 4;
    private static final Duration POLL = Duration.ofMillis(100);
    /// A member that was added may have been started just now.
    private static final TimeLimit JOINING = TimeLimit.fixed(Duration.ofSeconds(5));

    private final ClusterClient client;
    private final TimeLimit wait;
    private final Consumer<String> progress;

    private GroupMoves(ClusterClient client, Duration wait, Consumer<String> progress) {
        this.client = client;
        this.wait = TimeLimit.fixed(wait);
        this.progress = progress;
    }

    /// The moves of a client's cluster.
    ///
    /// @param wait how long one move may take; after that a method throws [IllegalStateException], and the move goes on
    /// @param progress gets a line for each step
    /// @throws IllegalArgumentException if the client's nodes are not durable
    public static GroupMoves of(Leasehold client, Duration wait, Consumer<String> progress) {
        return new GroupMoves(client.members().client(), wait, progress);
    }

    /// Throws what [#rebalance] would before its first change.
    public void checkRebalance() {
        MovePlan _ = plan(Set.of());
    }

    /// Evens out what the members store and lead.
    ///
    /// @throws IllegalStateException if a member may be of 0.2.0
    public void rebalance() {
        carryOut(Set.of());
    }

    /// Throws what [#drain] would before its first change.
    public void checkDrain(int node) {
        MovePlan _ = plan(Set.of(node));
    }

    /// Spreads a member's replicas over the others, and removes it. It then stops by itself.
    ///
    /// @throws IllegalArgumentException if there is no such member
    /// @throws IllegalStateException if a member may be of 0.2.0, or a group would lack a replica or a majority
    public void drain(int node) {
        if (!isLeaving(node)) {
            carryOut(Set.of(node));
            // The removal moves what was created meanwhile, but would not refuse to leave that short of a replica.
            checkDrain(node);
            client.onCatalogue(new Operation.RemoveMember(node), client.begin("removing node " + node));
        }
        await("node " + node + " is still leaving", survey -> survey.layout().member(node).isEmpty()
                && survey.foremost(Place.CATALOGUE.group()).filter(replica -> !replica.voters().contains(node)).isPresent());
        progress.accept("node " + node + " is no member any more");
    }

    /// Moves one group, even if a program has chosen its nodes.
    ///
    /// @param nodes the first is to lead
    /// @throws IllegalArgumentException if there is no such group, or these are not as many active members as it has
    public void move(int group, List<Integer> nodes) {
        begin(new Operation.Move(group, layout().group(group).map(Layout.Group::nodes).orElse(List.of()), nodes));
        awaitArrival(group, Set.copyOf(nodes));
    }

    private Layout layout() {
        return client.onCatalogue(new Operation.Find(""), client.begin("reading the members")).layout();
    }

    private boolean isLeaving(int node) {
        return layout().member(node).filter(Layout.Member::isLeaving).isPresent();
    }

    private MovePlan plan(Set<Integer> drained) {
        List<Integer> added = layout().members().stream().filter(member -> !member.isActive() && !member.isLeaving())
                .map(Layout.Member::node).filter(node -> !drained.contains(node)).toList();
        boolean _ = added.isEmpty() || holdsWithin(JOINING, survey -> survey.allRespond(added));
        return MovePlan.of(client, drained);
    }

    private void carryOut(Set<Integer> drained) {
        finishEarlierMoves(drained);
        MovePlan plan = plan(drained);
        plan.remarks().forEach(progress);
        List<Operation.Move> moves = plan.moves();
        if (moves.isEmpty()) {
            progress.accept("no group needs to move");
        }
        int begun = 0;
        for (int done = 0; done < moves.size(); done++) {
            while (begun < Math.min(moves.size(), done + MOVES_AT_ONCE)) {
                begin(moves.get(begun++));
            }
            awaitArrival(moves.get(done).group(), plan.leaders());
            progress.accept("group " + moves.get(done).group() + " has moved (" + (done + 1) + " of " + moves.size() + ")");
        }
    }

    /// Until they are over, the members' room does not show what they will store.
    private void finishEarlierMoves(Set<Integer> drained) {
        Layout layout = layout();
        Survey survey = Survey.of(client.peers());
        for (Layout.Group group : layout.groups()) {
            if (group.isMoving() && Collections.disjoint(group.nodes(), drained)) {
                progress.accept("group " + group.id() + " is still moving to the nodes " + group.nodes());
                if (survey.allRespond(group.nodes())) {
                    awaitArrival(group.id(), Set.of());
                }
            }
        }
    }

    private void begin(Operation.Move move) {
        client.onCatalogue(move, client.begin("moving group " + move.group()));
        progress.accept("group " + move.group() + (move.from().containsAll(move.to()) ? " is handed to node " + move.to().getFirst()
                : " moves from the nodes " + move.from() + " to " + move.to()));
    }

    /// Waits until a group is on its nodes. If all of those respond, it also waits until the others have freed their replicas, and until
    /// the first leads if that is among `leaders`.
    private void awaitArrival(int id, Set<Integer> leaders) {
        await("group " + id + " is still moving", survey -> survey.layout().group(id).map(group -> {
            int first = group.nodes().getFirst();
            Map<Integer, Answer.Progress> replicas = survey.replicas(id);
            boolean isLed = !leaders.contains(first) || replicas.values().stream().allMatch(replica -> replica.leader() == first);
            return !group.isMoving() && (!survey.allRespond(group.nodes()) || (isLed && group.nodes().containsAll(replicas.keySet())));
        }).orElse(true));
    }

    private void await(String otherwise, Predicate<Survey> condition) {
        Preconditions.checkState(holdsWithin(wait, condition), "%s after %s s, and the members go on with that. A group needs a majority"
                + " and its new nodes to move, which `members list` shows; then repeat the command", otherwise, wait.length().toSeconds());
    }

    private boolean holdsWithin(TimeLimit limit, Predicate<Survey> condition) {
        Deadline deadline = limit.start(client.pacing(), "waiting for the members");
        while (!condition.test(Survey.of(client.peers()))) {
            if (deadline.isOver()) {
                return false;
            }
            client.pacing().pause(POLL.toNanos());
        }
        return true;
    }
}
