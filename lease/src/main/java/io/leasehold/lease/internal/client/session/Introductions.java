package io.leasehold.lease.internal.client.session;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.internal.client.control.ParallelQuery;
import io.leasehold.lease.internal.client.session.PeerSurvey.Response;
import io.leasehold.lease.internal.client.session.ResumableSession.Hold;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.protocol.ControlMessage.Done;
import io.leasehold.lease.internal.protocol.ControlMessage.Introduce;
import io.leasehold.lease.internal.protocol.Feature;
import io.leasehold.lease.internal.protocol.RosterCodec;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;

/// Introduces the volatile nodes of a session to each other before the session first uses a structure's name. It also notes which nodes may
/// have names of their own, outside the cluster's catalogue. Thread-safe.
///
/// Current clients create no such names or locks at a node that knows its cluster. A node's response after its introduction therefore holds
/// until the node restarts, and usually neither an `open` nor a lock needs a further request.
final class Introductions {
    /// How long the rest may take once most have responded.
    private static final Duration GRACE = Duration.ofSeconds(1);
    private static final System.Logger LOG = System.getLogger(Introductions.class.getName());

    private final SessionNodes origin;
    private final ClusterBinding binding;
    private final IntToLongFunction epochAt;
    private final ReentrantLock surveying = new ReentrantLock();
    private volatile Findings findings = new Findings(Map.of(), Map.of(), List.of(), List.of());
    private volatile boolean isStale = true;
    /// The lock guards it.
    private String lastWarning = "";

    /// @param epochs of the latest sessions at all nodes that were to be asked
    record Findings(Map<Integer, Long> epochs, Map<Integer, Response> responses, List<Integer> withOwnNames, List<Integer> withOwnLocks) {
    }

    /// @param epochAt of the latest session at a node, or 0; it asks nobody
    Introductions(SessionNodes origin, ClusterBinding binding, IntToLongFunction epochAt) {
        this.origin = origin;
        this.binding = binding;
        this.epochAt = epochAt;
    }

    /// Surveys the nodes first, unless nothing has changed since the last time.
    Findings findings() {
        if (isDue()) {
            surveying.lock();
            try {
                if (isDue()) {
                    survey();
                }
            } finally {
                surveying.unlock();
            }
        }
        return findings;
    }

    private boolean isDue() {
        return !binding.members().isDurable
                && (isStale || findings.epochs.entrySet().stream().anyMatch(one -> one.getValue() != epochAt.applyAsLong(one.getKey())));
    }

    /// The client introduces only the first nodes of a long list. The others learn the roster from their neighbours.
    private List<Integer> askedNodes() {
        return origin.numbers().stream().limit(Election.VOTERS_MAX).toList();
    }

    private void survey() {
        List<Integer> asked = askedNodes();
        SessionNodes now = origin.successor(0);
        Map<Integer, Response> responses = new TreeMap<>(ParallelQuery.of(asked.stream().filter(now::seemsWell).toList(),
                node -> ask(now, node), some -> 2 * some.size() >= asked.size(), GRACE));
        PeerSurvey survey = new PeerSurvey(binding.members(), binding.queries(), responses);
        Optional<String> objection = survey.objection();
        // One node among dead addresses may well stand alone.
        boolean isCluster = objection.isEmpty() && responses.size() > 1 && 2 * responses.size() > asked.size();
        if (isCluster) {
            List<Listing> roster = survey.roster();
            responses.replaceAll((node, response) -> response.isListed() || response.provisional().equals(roster) ? response
                    : introduce(now, node, roster).orElse(response));
        }
        Predicate<Response> isMember = one -> isCluster || one.isListed() || (objection.isEmpty() && one.page().hasPeers());
        List<Integer> doubtful = select(responses, isMember.negate().and(one -> one.page().hasOwnNames()));
        objection.or(() -> doubtful.stream().findFirst().map(node -> "too few nodes respond to tell whether node " + node + " is alone"))
                .ifPresent(why -> warn(why + "; check the list of nodes"));
        findings = new Findings(Maps.toMap(asked, epochAt::applyAsLong), responses,
                select(responses, isMember.and(one -> !one.page().hasPeers() || one.page().hasOwnNames())),
                select(responses, one -> !one.page().hasPeers() || one.page().hasOwnLocks()));
        isStale = responses.isEmpty();
    }

    private static List<Integer> select(Map<Integer, Response> responses, Predicate<Response> wanted) {
        return List.copyOf(Maps.filterValues(responses, wanted::test).keySet());
    }

    private static Optional<Response> ask(SessionNodes now, int node) {
        try (Hold hold = now.at(node).resumable().hold()) {
            return Optional.of(hold.core()).filter(core -> !core.offers(Feature.REPLICATION)).map(Response::of);
        } catch (LeaseException | IllegalStateException e) {
            LOG.log(System.Logger.Level.DEBUG, "node " + node + " did not tell its peers", e);
            return Optional.empty();
        }
    }

    private Optional<Response> introduce(SessionNodes now, int node, List<Listing> roster) {
        try {
            if (now.at(node).offers(Feature.INTRODUCTIONS)) {
                tell(now.at(node), roster);
                return ask(now, node);
            }
        } catch (AccessDeniedException _) {
            warn("this principal may not tell the nodes of each other; start them with --conf, or run `leasehold rebalance`");
        } catch (LeaseException e) {
            LOG.log(System.Logger.Level.DEBUG, "node " + node + " hears of its peers from its neighbour", e);
        }
        return Optional.empty();
    }

    static void tell(SessionCore node, List<Listing> roster) {
        Lists.partition(roster, RosterCodec.LISTINGS_MAX).forEach(page -> node.call("introduce peers", new Introduce(page), Done.class));
    }

    private void warn(String why) {
        if (!why.equals(lastWarning)) {
            lastWarning = why;
            LOG.log(System.Logger.Level.WARNING, "a client with one address may not find the names that this one uses, because {0}", why);
        }
    }

    /// Looks for a reason to survey again, at one connected node and one that was missing. It does not keep a session from going idle.
    void poll(SessionCore connected, int turn) {
        Findings last = findings;
        if (last.epochs.isEmpty()) {
            return;
        }
        Response known = last.responses.get(connected.node());
        List<Integer> missing = askedNodes().stream().filter(node -> !last.responses.containsKey(node)).toList();
        if ((known != null && !Response.of(connected).equals(known))
                || (!missing.isEmpty() && responds(missing.get(Math.floorMod(turn, missing.size()))))) {
            isStale = true;
        }
    }

    private boolean responds(int node) {
        return binding.members().likelyRoutes(node).stream()
                .anyMatch(address -> binding.queries().ask(address, _ -> Optional.of(true)).isPresent());
    }
}
