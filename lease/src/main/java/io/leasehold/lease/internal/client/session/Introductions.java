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
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntToLongFunction;
import java.util.function.Predicate;

/// Introduces the volatile nodes of a session to each other before the session first uses a structure's name. It also notes which nodes may
/// have names of their own, outside the cluster's catalogue. Thread-safe.
///
/// Current clients create no such names or locks at a node that knows its cluster. A node's response after its introduction therefore holds
/// until the node restarts, and usually neither an `open` nor a lock needs a further request. A silent node may be acting
/// alone, unless this session or the other nodes have seen that it is [clear][PeerSurvey].
final class Introductions {
    /// How long the rest may take once most have responded.
    private static final Duration GRACE = Duration.ofSeconds(1);
    private static final System.Logger LOG = System.getLogger(Introductions.class.getName());

    private final SessionNodes origin;
    private final ClusterBinding binding;
    private final IntToLongFunction epochAt;
    private final ReentrantLock surveying = new ReentrantLock();
    private volatile Findings findings = new Findings(Map.of(), Map.of(), List.of(), List.of());
    /// What each node has said last, which counts while it is silent.
    private final Map<Integer, Response> lastHeard = new ConcurrentHashMap<>();
    private volatile boolean isStale = true;
    /// A durable node of an early release does not state that it is one.
    private volatile boolean hasMetDurable;
    /// The lock guards it.
    private String lastWarning = "";

    /// @param epochs of the latest sessions at all nodes that were to be asked
    record Findings(Map<Integer, Long> epochs, Map<Integer, Response> responses, List<Integer> withOwnNames, List<Integer> withOwnLocks) {
        boolean hasSuspects() {
            return !withOwnNames.isEmpty() || !withOwnLocks.isEmpty();
        }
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
                    if (isRenumbered()) {
                        survey();
                    }
                }
            } finally {
                surveying.unlock();
            }
        }
        return findings;
    }

    private boolean isDue() {
        Findings last = findings;
        return !binding.members().isDurable && (isStale || (last.hasSuspects() && isRenumbered())
                || last.epochs.entrySet().stream().anyMatch(one -> one.getValue() != epochAt.applyAsLong(one.getKey())));
    }

    /// An address has a presumed number until its node responds.
    private boolean isRenumbered() {
        return !findings.epochs.keySet().equals(Set.copyOf(askedNodes()));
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
        // Only its response to the first round shows that a node is clear, and the second tells that to all.
        for (int round = 0; isCluster && round < 2; round++) {
            List<Listing> roster = survey.roster();
            responses.replaceAll((node, response) -> response.isListed() || response.provisional().equals(roster) ? response
                    : introduce(now, node, roster).orElse(response));
        }
        Predicate<Response> isMember = one -> isCluster || one.isListed() || (objection.isEmpty() && one.page().hasPeers());
        List<Integer> doubtful = select(responses, isMember.negate().and(one -> one.page().hasOwnNames()));
        objection.or(() -> doubtful.stream().findFirst().map(node -> "too few nodes respond to tell whether node " + node + " is alone"))
                .ifPresent(why -> warn(why + "; check the list of nodes"));
        lastHeard.putAll(responses);
        findings = new Findings(Maps.toMap(asked, epochAt::applyAsLong), responses,
                suspects(asked, survey, isMember, Response::mayHaveOwnNames),
                suspects(asked, survey, _ -> true, Response::mayHaveOwnLocks));
        isStale = responses.isEmpty();
    }

    private List<Integer> suspects(List<Integer> asked, PeerSurvey survey, Predicate<Response> counts, Predicate<Response> isSuspect) {
        return asked.stream().filter(node -> {
            Response now = survey.responses().get(node);
            if (now != null) {
                return counts.and(isSuspect).test(now);
            }
            return !hasMetDurable && !binding.members().isDurable && Optional.ofNullable(lastHeard.get(node)).map(isSuspect::test)
                    .orElseGet(() -> !survey.isClear(node));
        }).toList();
    }

    private static List<Integer> select(Map<Integer, Response> responses, Predicate<Response> wanted) {
        return List.copyOf(Maps.filterValues(responses, wanted::test).keySet());
    }

    private Optional<Response> ask(SessionNodes now, int node) {
        try (Hold hold = now.at(node).resumable().hold()) {
            if (hold.core().offers(Feature.REPLICATION)) {
                hasMetDurable = true;
                return Optional.empty();
            }
            return Optional.of(Response.of(hold.core()));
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
            warn("this principal may not tell the nodes of each other; start them with --members, or run `leasehold rebalance`");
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
        Response now = known == null ? null : Response.of(connected);
        if (now != null) {
            lastHeard.put(connected.node(), now);
        }
        if (!Objects.equals(now, known)
                || (!missing.isEmpty() && responds(missing.get(Math.floorMod(turn, missing.size()))))) {
            isStale = true;
        }
    }

    private boolean responds(int node) {
        return binding.members().likelyRoutes(node).stream()
                .anyMatch(address -> binding.queries().ask(address, _ -> Optional.of(true)).isPresent());
    }
}
