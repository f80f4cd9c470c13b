package io.leasehold.structures.internal.replicated;

import com.google.common.collect.Maps;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Session;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Response;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What a client or a node knows of a durable cluster, and its calls to single nodes. Thread-safe.
public final class Peers {
    private static final Duration CONNECT_WAIT = Duration.ofMillis(300);
    private static final Duration DESCRIBE_TIMEOUT = Duration.ofSeconds(2);

    private final Seeds seeds;
    private final Links links;
    private final Shortcut shortcut;
    private final AtomicReference<Layout> layout = new AtomicReference<>(Layout.UNFOUNDED);
    private final Set<Integer> refreshing = ConcurrentHashMap.newKeySet();
    private volatile long cluster;

    /// The nodes that are known without the catalogue. Their addresses come first, because a client may reach a node by another address
    /// than its peers do.
    ///
    /// @param companion gives a session at an address in the catalogue
    public record Seeds(Function<String, Session> companion, Supplier<List<Integer>> nodes, IntFunction<Session> connect) {
        /// The members, as a program's session follows them.
        public static Seeds of(Session session) {
            Session all = session.cluster();
            return new Seeds(session::companion, all::nodes, node -> all.successor(Duration.ZERO).on(node));
        }
    }

    /// A way to call nodes without a session, which members have.
    public interface Shortcut {

        /// Fails as [Peers#call] does.
        ///
        /// @return `null` if it has not sent the request, because the node can be called only by a session
        byte @Nullable [] call(int node, byte[] request, Duration timeout);

        /// As [Links#reject].
        default void reject(int node) {
        }
    }

    public Peers(Seeds seeds, LongSupplier clock) {
        this(seeds, (_, _, _) -> null, clock);
    }

    public Peers(Seeds seeds, Shortcut shortcut, LongSupplier clock) {
        this.seeds = seeds;
        this.shortcut = shortcut;
        links = new Links(this::routes, clock);
    }

    private List<Supplier<Session>> routes(int node) {
        List<Supplier<Session>> routes = new ArrayList<>();
        if (seeds.nodes.get().contains(node)) {
            routes.add(() -> seeds.connect.apply(node));
        }
        layout().member(node).ifPresent(member -> routes.add(() -> seeds.companion.apply(member.address())));
        return routes;
    }

    /// The newest layout that it has seen.
    public Layout layout() {
        return Objects.requireNonNull(layout.get());
    }

    /// The id of the cluster; 0 while it is unknown.
    public long cluster() {
        return cluster;
    }

    /// Reaches only nodes of that cluster from now on.
    public void bindTo(long id) {
        cluster = id;
    }

    /// Keeps a layout if it is newer, and of the same cluster.
    public void learn(Layout other) {
        if (other.cluster() != 0 && other.cluster() == cluster) {
            layout.updateAndGet(known -> other.version() > known.version() ? other : known);
        }
    }

    /// As [#learn], and takes the layout's cluster for its own if it has none yet.
    public void adopt(Layout other) {
        if (cluster == 0) {
            bindTo(other.cluster());
        }
        learn(other);
    }

    /// The nodes that may lead a group.
    public List<Integer> holders(int group) {
        List<Integer> listed = layout().holders(group);
        return listed.isEmpty() ? seeds.nodes.get() : listed;
    }

    /// The members, and the seeds that the layout lacks. All of its members may have been replaced by those.
    public List<Integer> known() {
        return Stream.concat(layout().holders(Place.CATALOGUE.group()).stream(), seeds.nodes.get().stream()).distinct().toList();
    }

    /// Asks all known nodes for a newer layout, in the background, since those that have left may be silent.
    void refresh() {
        for (int node : known()) {
            if (refreshing.add(node)) {
                Threads.virtual("leasehold-peers").start(() -> {
                    try {
                        describe(node, DESCRIBE_TIMEOUT).ifPresent(status -> adopt(status.layout()));
                    } catch (IllegalStateException _) {
                        // The program has closed its session.
                    } finally {
                        refreshing.remove(node);
                    }
                });
            }
        }
    }

    /// The link to a node; see [Links#to].
    public Links.Link link(int node) {
        return links.to(node, CONNECT_WAIT);
    }

    /// Makes one call.
    ///
    /// @throws OutcomeUnknownException if the request was sent, and its response was lost
    /// @throws NodeUnavailableException if it was not sent, or the node belongs to another cluster
    public Response call(int node, byte[] request, Duration timeout) {
        return call(node, request, CONNECT_WAIT, timeout);
    }

    private Response call(int node, byte[] request, Duration connectWait, Duration timeout) {
        byte[] bytes = shortcut.call(node, request, timeout);
        Response response = Response.decode(bytes != null ? bytes : callBySession(node, links.to(node, connectWait), request, timeout));
        if (response.answer() instanceof Answer.OtherCluster) {
            shortcut.reject(node);
            links.reject(node);
            throw NodeUnavailableException.of("node " + node + " belongs to another cluster", null);
        }
        return response;
    }

    private static byte[] callBySession(int node, Links.Link link, byte[] request, Duration timeout) {
        try {
            return link.caller().callAndWait(Request.PROVIDER, request, true, timeout);
        } catch (IllegalStateException | LeaseExpiredException | NoSuchNameException | CapacityException e) {
            // These speak of the link, and not of the structure.
            throw NodeUnavailableException.of("node " + node + ": " + e.getMessage(), e);
        }
    }

    /// Asks a node of any cluster what it knows, and learns from that.
    ///
    /// @return empty if it does not respond within about `timeout`
    public Optional<Answer.Status> describe(int node, Duration timeout) {
        Optional<Answer.Status> status = ask(node, new Request(0, 0, new Request.Describe()), timeout)
                .filter(Answer.Status.class::isInstance).map(Answer.Status.class::cast);
        status.map(Answer.Status::layout).ifPresent(this::learn);
        return status;
    }

    private Optional<Answer> ask(int node, Request request, Duration timeout) {
        try {
            return Optional.of(call(node, request.encode(), timeout, timeout).answer());
        } catch (LeaseException _) {
            return Optional.empty();
        }
    }

    /// Asks a node which objects it can run. One of a release without objects has no types.
    ///
    /// @return empty if it does not respond within about `timeout`
    public Optional<Answer.Support> support(int node, Duration timeout) {
        return ask(node, new Request(cluster, 0, new Request.Types()), timeout)
                .map(answer -> answer instanceof Answer.Support support ? support : new Answer.Support(List.of(), List.of()));
    }

    /// The members that respond, and lack the type with this signature.
    public List<Integer> lacking(List<String> type) {
        Map<Integer, CompletableFuture<Optional<Answer.Support>>> asked = Maps.toMap(holders(Place.CATALOGUE.group()),
                node -> CompletableFuture.supplyAsync(() -> support(node, DESCRIBE_TIMEOUT), Threads.virtual("leasehold-peers")::start));
        return List.copyOf(Maps.filterValues(asked, support -> support.join().filter(said -> !said.types().contains(type)).isPresent())
                .keySet());
    }

    /// Asks several nodes at once, as [#describe] does.
    public Map<Integer, Optional<Answer.Status>> describeAll(List<Integer> nodes) {
        Map<Integer, CompletableFuture<Optional<Answer.Status>>> asked = Maps.toMap(nodes,
                node -> CompletableFuture.supplyAsync(() -> describe(node, DESCRIBE_TIMEOUT), Threads.virtual("leasehold-peers")::start));
        return Map.copyOf(Maps.transformValues(asked, CompletableFuture::join));
    }
}
