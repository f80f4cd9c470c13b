package io.leasehold.lease.internal.node;

import com.google.common.hash.Hashing;
import io.leasehold.lease.internal.names.DurableIdentity;
import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.grant.Permissions;
import io.leasehold.lease.internal.protocol.ControlMessage.Done;
import io.leasehold.lease.internal.protocol.ControlMessage.Enrol;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.ControlMessage.Relist;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.ControlMessage.RosterPage;
import io.leasehold.lease.internal.protocol.ControlMessage.Standing;
import io.leasehold.lease.internal.protocol.RefusedException;
import io.leasehold.lease.internal.protocol.RosterCodec;
import io.leasehold.lease.internal.settings.StateFile;
import io.leasehold.rdma.EndpointAddress;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Which cluster a node belongs to, and what it knows of the members, from its durable catalogue or from an operator. Only the control
/// thread uses it.
public final class NodeRoster {
    private static final System.Logger LOG = System.getLogger(NodeRoster.class.getName());

    private final Self self;
    private final Permissions permissions;
    private final ClusterMemory memory;
    private final NavigableMap<Integer, Listing> listings = new TreeMap<>();
    /// The provisional roster, which comes from a list of addresses. It counts only while the roster names no other node, and it does not
    /// make this node a member.
    private final NavigableMap<Integer, Listing> provisional = new TreeMap<>();
    private final CompletableFuture<Void> acquainted = new CompletableFuture<>();
    /// This node's own listing. It differs from the roster's listing once another node has taken this node's number.
    private Listing own;
    private long volatileCluster;
    private int durableBelow;
    private long digest;
    private boolean isDiscarded;
    private boolean hasHeardOfEarlierRun;
    private StateFile state = StateFile.none();

    /// What a node knows of itself when it starts.
    ///
    /// @param clusterName empty if it was given none
    /// @param address that others dial; empty if the node listens at all addresses and advertises none
    public record Self(int node, long epoch, String clusterName, String address, @Nullable DurableIdentity durable) {
    }

    NodeRoster(Self self, Permissions permissions, ClusterMemory memory) {
        this.self = self;
        this.permissions = permissions;
        this.memory = memory;
        own = Listing.absent(self.node);
    }

    /// Takes the peers of the node's last run as its provisional roster, and keeps all later ones for its next run.
    void keepIn(StateFile file) {
        file.recalledPeers().forEach(this::mergeProvisional);
        state = file;
    }

    /// It comes before the response, since a client that has introduced the node counts on it from then on.
    private void remember() {
        boolean isOut = isDiscarded || (own.hasLeft() && !own.isAbsent());
        boolean isListed = hasListedPeers();
        List<Listing> members = peers().stream().filter(one -> !one.hasLeft())
                .map(one -> isListed ? new Listing(one.node(), 0, true, one.address()) : one).toList();
        state.remember(isOut || members.stream().allMatch(one -> one.node() == self.node) ? List.of() : members);
    }

    private long cluster() {
        return self.durable == null ? volatileCluster : self.durable.cluster();
    }

    /// Completes when a volatile node first hears of another.
    CompletableFuture<Void> whenAcquainted() {
        return acquainted.copy();
    }

    /// Whether the roster itself names another node, which clients of 0.4.0 see too.
    boolean hasListedPeers() {
        return namesAnother(listings);
    }

    boolean hasPeers() {
        return hasListedPeers() || namesAnother(provisional);
    }

    private boolean namesAnother(Map<Integer, Listing> some) {
        return some.size() > (some.containsKey(self.node) ? 1 : 0);
    }

    /// Whether the node keeps its cluster's unreplicated locks as far as it knows. That is the first member of the oldest generation.
    boolean isLockNode() {
        if (isDiscarded || own.isAbsent() || own.hasLeft()) {
            return !isDiscarded && own.isAbsent();
        }
        return precedesAllMembers(own);
    }

    private boolean precedesAllMembers(Listing one) {
        for (Listing other : listings.values()) {
            int order = Long.compare(other.generation(), one.generation());
            if (!other.hasLeft() && (order < 0 || (order == 0 && other.node() < one.node()))) {
                return false;
            }
        }
        return true;
    }

    /// Whether nothing has told a volatile node its cluster, nor that it is alone.
    boolean isBlank() {
        return self.durable == null && listings.isEmpty() && provisional.isEmpty();
    }

    /// The roster, or the provisional one in its place.
    List<Listing> peers() {
        return List.copyOf((hasListedPeers() ? listings : provisional).values());
    }

    List<Listing> provisionalPage(int from) {
        return hasListedPeers() ? List.of() : provisional.tailMap(from).values().stream().limit(RosterCodec.LISTINGS_MAX).toList();
    }

    /// Merges peers into the provisional roster. The session needs the right to change the roster, since clients that know only one address
    /// dial the listed peers.
    Reply introduce(NodeSession session, List<Listing> news) throws RefusedException {
        check(session, news);
        if (news.stream().anyMatch(Listing::hasLeft)) {
            throw MemoryDesk.bad("a peer has no address");
        }
        // Others list a node as clear, or change its listing, only once it has known its cluster.
        if (isBlank() && news.stream().anyMatch(one -> one.node() == self.node && (one.isActive() || one.version() > 0))) {
            noteEarlierRun();
        }
        news.forEach(this::mergeProvisional);
        remember();
        return new Done();
    }

    /// The node has lost its file, or takes the place of one on another host.
    private void noteEarlierRun() {
        if (state.seemsNew() && !hasHeardOfEarlierRun) {
            hasHeardOfEarlierRun = true;
            memory.holds().outwaitLockNode();
        }
    }

    /// Takes the addresses, by number, of the node's configuration or its registry.
    void expect(Map<Integer, String> peers) {
        peers.forEach(this::expect);
        remember();
    }

    private void expect(int node, String address) {
        Listing known = provisional.getOrDefault(node, Listing.absent(node));
        if (!known.address().equals(address)) {
            mergeProvisional(new Listing(node, known.version() + 1, true, address));
        }
    }

    private void mergeProvisional(Listing listing) {
        if (self.durable == null) {
            provisional.merge(listing.node(), listing, Listing::later);
            noteAcquaintance();
        }
    }

    private void noteAcquaintance() {
        if (self.durable == null && hasPeers()) {
            acquainted.complete(null);
        }
    }

    Standing standing() {
        return new Standing(cluster(), self.durable == null ? self.clusterName : "", self.epoch, self.durable != null, durableBelow,
                self.address, digest, own);
    }

    RosterPage page(int from) {
        return new RosterPage(digest, listings.tailMap(from).values().stream().limit(RosterCodec.LISTINGS_MAX).toList());
    }

    /// Serves a command of 0.3.0, which names no cluster. It does not say whether it discards, so the node gives up only its locks.
    Reply write(NodeSession session, List<Listing> news) throws RefusedException {
        check(session, news);
        requireNoBusyLock(news);
        merge(news);
        freeLocksIfLeft();
        return new Done();
    }

    Reply enrol(NodeSession session, Enrol request) throws RefusedException {
        check(session, request.listings());
        join(request.cluster());
        learn(request.listings());
        return new Done();
    }

    Reply relist(NodeSession session, Relist request) throws RefusedException {
        Listing next = request.next();
        check(session, List.of(next));
        if (next.node() != self.node || next.version() <= request.expected()) {
            throw MemoryDesk.bad("that is no later listing of node " + self.node);
        }
        if (own.version() != request.expected() || (own.hasLeft() && !own.isAbsent())) {
            throw new RefusedException(Reason.CONFLICT, "another command has changed the state of node " + self.node);
        }
        requireNoBusyLock(List.of(next));
        join(request.cluster());
        if (own.isAbsent() && next.version() > Listing.first(self.node, next.generation(), true, "").version()) {
            noteEarlierRun();
        }
        merge(List.of(next));
        freeLocksIfLeft();
        if (next.hasLeft() && request.discards()) {
            discard();
        }
        return new Done();
    }

    private void check(NodeSession session, List<Listing> news) throws RefusedException {
        permissions.checkMayChange(session, ReservedNames.MEMBERS.kind(), ReservedNames.MEMBERS.name());
        try {
            news.stream().filter(listing -> !listing.hasLeft()).map(Listing::address).forEach(EndpointAddress::parse);
        } catch (IllegalArgumentException _) {
            throw MemoryDesk.bad("a member's address is malformed");
        }
    }

    /// Clients would take the same lock at the next node.
    private void requireNoBusyLock(List<Listing> news) throws RefusedException {
        if (news.stream().anyMatch(listing -> listing.node() == self.node && listing.hasLeft()) && memory.hasBusyLock()) {
            throw new RefusedException(Reason.CONFLICT, "node " + self.node + " cannot leave while a client holds a lock there");
        }
    }

    private void freeLocksIfLeft() {
        if (own.hasLeft() && !own.isAbsent()) {
            memory.freeLocks();
        }
    }

    /// A volatile node keeps the first id that it gets for as long as it runs.
    private void join(long cluster) throws RefusedException {
        if (cluster() != 0 && cluster() != cluster) {
            throw new RefusedException(Reason.CONFLICT, "node " + self.node + " belongs to another cluster");
        }
        if (self.durable == null && cluster != 0) {
            volatileCluster = cluster;
        }
    }

    /// Merges the roster of this node's own cluster. A command changes a running node's listing at that node first. So if the node hears
    /// from elsewhere that it has left or has another address, the cluster has gone on without it.
    void learn(List<Listing> news) {
        Listing before = own;
        merge(news);
        boolean wasMember = !before.hasLeft() && own.version() > before.version();
        if (wasMember && own.hasLeft()) {
            discard();
        } else if (wasMember && self.durable == null && own.replaces(before) && !own.address().equals(self.address)) {
            own = new Listing(self.node, before.version(), false, "");
            discard();
        }
    }

    private void discard() {
        isDiscarded = true;
        remember();
        memory.freeAll();
        LOG.log(System.Logger.Level.WARNING, "the cluster has given node {0} up, so the node has dropped all that it held for the cluster"
                + " and takes nothing new; stop it", String.valueOf(self.node));
    }

    /// Takes what the catalogue of a durable node says.
    void announce(Listing member) {
        merge(List.of(member));
        if (self.durable != null && member.node() != self.node) {
            durableBelow = Math.max(durableBelow, Math.max(member.node(), self.node) + 1);
        }
    }

    private boolean isNews(Listing listing) {
        Listing known = listings.get(listing.node());
        return known == null || known.version() < listing.version();
    }

    private void merge(List<Listing> news) {
        List<Listing> discards = news.stream().filter(one -> one.isDiscarded() && isNews(one)).toList();
        news.forEach(listing -> listings.merge(listing.node(), listing, Listing::later));
        if (self.durable == null && discards.stream().anyMatch(this::precedesAllMembers)) {
            memory.holds().outwaitLockNode();
        }
        digest = listings.isEmpty() ? 0 : Hashing.farmHashFingerprint64().hashUnencodedChars(listings.toString()).asLong();
        noteAcquaintance();
        // A volatile node that has left stays out, whoever gets its number.
        if (!isDiscarded && (self.durable != null || own.isAbsent() || !own.hasLeft())) {
            own = listings.getOrDefault(self.node, own);
        }
        remember();
    }

    /// A node that is being emptied is full for the cluster, so that also a client which has not heard of that goes to the next.
    void checkMayCreate(String name) throws RefusedException {
        if (isDiscarded && ReservedNames.isOfCluster(name)) {
            throw new RefusedException(Reason.UNAVAILABLE, "the cluster has given node " + self.node + " up");
        }
        if (own.isAbsent() || own.isActive() || name.startsWith(ReservedNames.CATALOGUE_PREFIX)) {
            return;
        }
        if (name.startsWith(ReservedNames.LOCK_PREFIX) && ReservedNames.isLikePart(name)) {
            if (own.hasLeft()) {
                throw new RefusedException(Reason.UNAVAILABLE, "node " + self.node + " has left its cluster");
            }
        } else if (ReservedNames.isLikePart(name) || (ReservedNames.ownerOf(name).isPresent() && ReservedNames.idOf(name) != 0)) {
            throw new RefusedException(Reason.OUT_OF_MEMORY, "node " + self.node + " is being drained, and takes nothing new");
        }
    }
}
