package io.leasehold.lease.internal.client.session;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.leasehold.lease.ClusterMember;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.protocol.ControlMessage.ReadRoster;
import io.leasehold.lease.internal.protocol.ControlMessage.RosterPage;
import io.leasehold.lease.internal.protocol.Feature;
import io.leasehold.lease.internal.protocol.RosterCodec;
import io.leasehold.rdma.EndpointAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Which nodes a cluster has and where they are, by what the program has named or discovered, and by the nodes' rosters. Thread-safe.
public final class KnownMembers {
    private static final int REGISTRARS = 3;
    /// A longer list is searched for a node only once it has proved to be out of order.
    private static final int SEARCHED_MAX = 16;

    private final Seeds seeds;
    private final String provider;
    private final NavigableMap<Integer, Listing> listings = new ConcurrentSkipListMap<>();
    /// What the nodes at the addresses of a list have said their numbers are.
    private final Map<EndpointAddress, Integer> said = new ConcurrentHashMap<>();
    /// The nodes whose address in the roster has changed, so that the program's is out of date.
    private final Set<Integer> moved = ConcurrentHashMap.newKeySet();
    private volatile boolean isOutOfOrder;
    volatile boolean isDurable;
    private volatile long digest;

    /// What the session needs of a `Cluster`.
    ///
    /// @param isList whether the numbers are only places in a list
    public record Seeds(Supplier<List<ClusterMember>> members, boolean isList, Duration idleTimeout) {
    }

    KnownMembers(Seeds seeds, String provider) {
        this.seeds = seeds;
        this.provider = provider;
    }

    /// Merges the roster of a node into this one. That does not keep the session from going idle.
    void learnFrom(SessionCore core) {
        if (!core.offers(Feature.MOVES)) {
            return;
        }
        isDurable = core.offers(Feature.REPLICATION);
        RosterPage first = page(core, 0);
        if (first.digest() != digest) {
            List<Listing> page = first.listings();
            page.forEach(this::merge);
            for (int read = 0; page.size() == RosterCodec.LISTINGS_MAX && read < Listing.NODES_MAX; read += page.size()) {
                page = page(core, page.getLast().node() + 1).listings();
                page.forEach(this::merge);
            }
            digest = first.digest();
        }
    }

    static RosterPage page(SessionCore core, int from) {
        return core.callHere("read the roster", new ReadRoster(from), RosterPage.class);
    }

    void merge(Listing listing) {
        Listing before = listings.get(listing.node());
        if (!listings.merge(listing.node(), listing, Listing::later).address().equals((before == null ? listing : before).address())) {
            moved.add(listing.node());
        }
    }

    /// Notes which node has responded at an address.
    void met(EndpointAddress address, int node) {
        if (seeds.isList && seedAddresses().contains(address)) {
            said.put(address, node);
            if (node != seedAddresses().indexOf(address)) {
                isOutOfOrder = true;
            }
        }
    }

    List<EndpointAddress> seedAddresses() {
        return Lists.transform(seeds.members.get(), ClusterMember::address);
    }

    List<Listing> listings() {
        return List.copyOf(listings.values());
    }

    Optional<Listing> listing(int node) {
        return Optional.ofNullable(listings.get(node));
    }

    boolean isActive(int node) {
        return listing(node).map(Listing::isActive).orElse(true);
    }

    boolean hasLeft(int node) {
        return listing(node).filter(Listing::hasLeft).isPresent();
    }

    boolean isSuspect(int node) {
        return hasLeft(node) || seed(node).filter(ClusterMember::isSuspect).isPresent();
    }

    private Optional<ClusterMember> seed(int node) {
        List<ClusterMember> all = seeds.members.get();
        int position = Collections.binarySearch(Lists.transform(all, ClusterMember::number), node);
        return position < 0 ? Optional.empty() : Optional.of(all.get(position));
    }

    List<Integer> numbers() {
        List<ClusterMember> named = seeds.members.get();
        if (!isOutOfOrder && listings.isEmpty()) {
            return named.stream().map(ClusterMember::number).toList();
        }
        Set<Integer> all = new TreeSet<>(said.values());
        // The addresses that have not responded yet are taken to have the lowest numbers that are left.
        named.stream().takeWhile(_ -> all.size() < named.size()).forEach(member -> all.add(member.number()));
        all.addAll(listings.keySet());
        return all.stream().filter(node -> !hasLeft(node)).toList();
    }

    /// Only the roster decides these, because clients may have discovered different nodes. A node that joins takes over no role.
    private Stream<Integer> candidates() {
        return Stream.concat(IntStream.range(0, REGISTRARS).boxed(), listings.tailMap(REGISTRARS).keySet().stream())
                .sorted(Comparator.comparingLong(node -> listing(node).map(Listing::generation).orElse(0L)));
    }

    /// Released clients need node 0 among them, even if it has been replaced.
    List<Integer> registrars() {
        return Stream.concat(Stream.of(0), candidates()).distinct().filter(this::isActive).limit(REGISTRARS).toList();
    }

    int lockNode() {
        return candidates().filter(node -> !hasLeft(node)).findFirst().orElse(0);
    }

    Optional<EndpointAddress> listed(int node) {
        return listing(node).filter(one -> !one.hasLeft()).map(one -> EndpointAddress.parse(one.address(), provider));
    }

    /// Where a node may be, the likeliest first. The program's addresses come before the roster's, which this client may not reach.
    ///
    /// @throws NodeUnavailableException if there is no such place
    List<EndpointAddress> routes(int node) {
        if (hasLeft(node)) {
            throw NodeUnavailableException.of("node " + node + " has left the cluster", null);
        }
        Optional<EndpointAddress> placed = seed(node).map(ClusterMember::address);
        Set<EndpointAddress> routes = new LinkedHashSet<>();
        listed(node).filter(seedAddresses()::contains).ifPresent(routes::add);
        placed.filter(address -> said.getOrDefault(address, node) == node).ifPresent(routes::add);
        // Nodes that were all started without a number say the same, and none of them may stand in for another.
        Set<EndpointAddress> claimants = Set.copyOf(Maps.filterValues(said, number -> number == node).keySet());
        if (claimants.size() == 1) {
            routes.addAll(claimants);
        }
        listed(node).ifPresent(routes::add);
        if (seeds.isList && claimants.isEmpty() && (isOutOfOrder || seedAddresses().size() <= SEARCHED_MAX)) {
            seedAddresses().stream().filter(address -> !said.containsKey(address)).forEach(routes::add);
            placed.ifPresent(routes::add);
        }
        if (routes.isEmpty()) {
            throw unknown(node);
        }
        return List.copyOf(routes);
    }

    NodeUnavailableException unknown(int node) {
        return NodeUnavailableException.of("the cluster has no node " + node + " that this client has heard of; it knows " + numbers()
                + (seeds.isList ? ", as it was told" : ", as they registered: start it, or await it"), null);
    }

    /// Where to find a node, now at `route` and later wherever it returns.
    Route following(int node, EndpointAddress route) {
        return new Route() {
            private final AtomicBoolean isFirst = new AtomicBoolean(true);
            private volatile @Nullable EndpointAddress fallback;

            @Override
            public EndpointAddress get() {
                if (isFirst.getAndSet(false)) {
                    return route;
                }
                EndpointAddress likeliest = routes(node).getFirst();
                return !seeds.isList ? likeliest : Objects.requireNonNullElse(fallback, usual());
            }

            private EndpointAddress usual() {
                return listed(node).filter(_ -> moved.contains(node)).orElse(route);
            }

            // A session must not depend on the roster's address while one of the program's leads to the node. Only a durable node is
            // sure to have stopped where it was replaced.
            @Override
            public void noteFailure() {
                List<EndpointAddress> others = seedAddresses().contains(usual()) || (moved.contains(node) && !isDurable) ? List.of()
                        : seedAddresses().stream().filter(address -> said.getOrDefault(address, node) == node).toList();
                EndpointAddress failed = fallback;
                int next = failed == null ? 0 : others.indexOf(failed) + 1;
                fallback = next < others.size() ? others.get(next) : null;
            }
        };
    }
}
