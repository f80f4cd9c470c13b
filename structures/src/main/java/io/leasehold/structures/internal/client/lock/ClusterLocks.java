package io.leasehold.structures.internal.client.lock;

import com.google.common.base.Preconditions;
import com.google.common.collect.Comparators;
import com.google.common.collect.MapMaker;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.client.cluster.Acquaintance;
import io.leasehold.structures.internal.client.cluster.ClusterClient;
import io.leasehold.structures.internal.client.cluster.HealthProbe;
import io.leasehold.structures.internal.client.earlier.durable.EarlierLocks;
import io.leasehold.structures.internal.client.holds.Arbiter;
import io.leasehold.structures.internal.client.holds.HoldClaim;
import io.leasehold.structures.internal.client.holds.HoldClient;
import io.leasehold.structures.internal.client.holds.Wish;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;

/// Gives one session the locks of a durable cluster. Thread-safe.
public final class ClusterLocks implements EarlierLocks.Leader {
    private static final System.Logger LOG = System.getLogger(ClusterLocks.class.getName());
    private static final int GROUP = Place.CATALOGUE.group();
    private static final Duration WAIT = Duration.ofSeconds(1);
    /// The values are weak too, because each refers to its key. Only the handles of locks keep a value reachable.
    private static final ConcurrentMap<Session, ClusterLocks> OF_SESSION = new MapMaker().weakKeys().weakValues().makeMap();

    private final Session session;
    private final Acquaintance acquaintance;
    private final Pacing pacing;
    private final EarlierLocks earlier = new EarlierLocks(this);
    private final LeaderArbiter arbiter;
    /// By their terms, since clients may share a session.
    private final ConcurrentMap<Integer, HoldClient> holders = new ConcurrentHashMap<>();
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private volatile ClusterClient client;
    /// A cluster that has granted a replicated lock never returns to unreplicated ones.
    private volatile boolean hasGranted;

    private ClusterLocks(Opener opener) {
        session = opener.session();
        acquaintance = opener.acquaintance();
        pacing = opener.pacing();
        ClusterClient shared = acquaintance.client(TimeLimit.DEFAULT);
        // A search that has failed leaves no leader behind, so what is out of date misleads only one instance.
        client = shared.knowsLeader() ? shared : acquaintance.startOver(TimeLimit.DEFAULT);
        hasGranted = acquaintance.hasHadLock();
        arbiter = new LeaderArbiter(() -> client, pacing.clock(), this::noteGrant);
    }

    /// Returns nothing unless the session's nodes are durable.
    public static Optional<ClusterLocks> of(Opener opener) {
        return Optional.of(opener.session()).filter(Session::isDurable)
                .map(durable -> OF_SESSION.computeIfAbsent(durable, _ -> new ClusterLocks(opener)));
    }

    private RetryDeadline begin(String what) {
        return client.begin(what);
    }

    RetryDeadline begin(String what, TimeLimit limit, Pacing own) {
        return client.begin(what, limit, own);
    }

    EarlierLocks earlier() {
        return earlier;
    }

    HoldClaim claim(Wish wish, int termMillis) {
        return holders.computeIfAbsent(termMillis, _ -> new HoldClient(arbiter, termMillis, pacing)).claim(wish);
    }

    Arbiter arbiter() {
        return arbiter;
    }

    /// See [LeaderArbiter#isWorthAsking].
    boolean mayTakeClaims() {
        return arbiter.isWorthAsking();
    }

    UUID newHolder() {
        return new UUID(client.random().nextLong(), client.random().nextLong());
    }

    /// How many members keep each lock.
    public int replicas() {
        return (int) client.peers().layout().members().stream().filter(member -> member.isActive() || member.isLeaving()).count();
    }

    @Override
    public void warnUnlessNamesAreShared() {
        if (!session.isOfCluster() && replicas() > 1 && !hasWarned.getAndSet(true)) {
            LOG.log(System.Logger.Level.WARNING, "this client's locks exclude only the clients that name the same member, because the"
                    + " cluster's locks are not replicated; run `leasehold members locks replicated`");
        }
    }

    @Override
    public boolean areReplicated(RetryDeadline deadline) {
        return hasGranted || arbiter.isServed() || probe(client, deadline);
    }

    private static boolean probe(ClusterClient asker, RetryDeadline deadline) {
        NodeAnswer answer = asker.ask(GROUP, new Request.Propose(LockRequest.PROBE), deadline).response().answer();
        asker.peers().adopt(answer instanceof NodeAnswer.Data(byte[] layout) ? Decoder.read(layout, Layout::decode)
                : ClusterClient.expect(answer, NodeAnswer.Listing.class, deadline).layout());
        return answer instanceof NodeAnswer.Data;
    }

    /// Forgets the known members if the session's own addresses lead to a leader, and returns whether they do. A program cannot reopen a
    /// client's shared lock, so the lock itself must find a cluster whose members were all replaced.
    boolean startOver(TimeLimit limit) {
        ClusterClient fresh = acquaintance.startOver(TimeLimit.DEFAULT);
        try {
            boolean _ = probe(fresh, TimeLimit.fixed(Comparators.min(WAIT, limit.length())).start(pacing, "finding the cluster"));
        } catch (NodeUnavailableException _) {
            return false;
        }
        hasGranted = false;
        arbiter.forget();
        client = fresh;
        return true;
    }

    private void noteGrant() {
        hasGranted = true;
        acquaintance.noteLock();
    }

    @Override
    public NodeAnswer.Lock ask(LockRequest request, RetryDeadline deadline) {
        ClusterClient asker = client;
        ClusterClient.Reply reply = asker.ask(GROUP, new Request.OnLocks(request), deadline);
        if (reply.response().answer() instanceof NodeAnswer.Full(String cause) && cause.isEmpty()) {
            throw CapacityException.of(deadline.what() + ": the cluster holds as many locks as it can, or the principal as many as its"
                    + " quota of leases; release some");
        }
        NodeAnswer.Lock answer = ClusterClient.expect(reply.response().answer(), NodeAnswer.Lock.class, deadline);
        if (answer.token() != 0) {
            noteGrant();
        }
        if (answer.layoutVersion() > asker.peers().layout().version()) {
            // Each new structure changes the layout, and a lock must not wait for that.
            asker.peers().refresh(reply.node());
        }
        return answer;
    }

    /// The replicated locks that are held, and that the client may read.
    public List<String> list() {
        List<String> all = new ArrayList<>();
        // The pages do not go through the log. The probe does, so the leader knows all holds that exist now.
        boolean hasMore = probe(client, begin("listing the locks"));
        while (hasMore) {
            hasMore = all.addAll(names(all.isEmpty() ? "" : all.getLast() + '\0', Integer.MAX_VALUE));
        }
        return all;
    }

    /// Whether [#list] would have it.
    public boolean has(String name) {
        return LockRequest.isName(name) && probe(client, begin("looking '" + name + "' up")) && names(name, 1).contains(name);
    }

    private List<String> names(String from, int most) {
        RetryDeadline deadline = begin("listing the locks");
        NodeAnswer answer = client.ask(GROUP, new Request.OnLocks(new LockRequest.Names(from, most)), deadline).response().answer();
        return Decoder.read(ClusterClient.expect(answer, NodeAnswer.Data.class, deadline).bytes(), in -> in.list(Decoder::text));
    }

    /// Takes a replicated lock from its holder, if it has one, and returns whether locks are replicated.
    boolean destroy(String name) {
        RetryDeadline deadline = begin("destroying lock '" + name + "'");
        if (!probe(client, deadline)) {
            return false;
        }
        // With the token, a request that is sent again cannot hit the next holder.
        long token = ask(new LockRequest.Await(name, 0), deadline).token();
        if (token != 0) {
            change(client, new LockRequest.Destroy(name, token), deadline);
        }
        return true;
    }

    /// See `Members.replicateLocks`.
    public static void replicate(ClusterClient client, boolean isOn) {
        RetryDeadline deadline = client.begin("changing where locks are kept");
        if (probe(client, deadline) == isOn) {
            return;
        }
        List<Integer> members = client.peers().holders(GROUP);
        // This waits longer for a first connection than a checkup does.
        client.peers().describeAll(members);
        Map<Integer, Boolean> upgraded = HealthProbe.upgraded(client.peers(), members, WAIT);
        List<Integer> unfit = members.stream().filter(node -> !upgraded.getOrDefault(node, false)).toList();
        Preconditions.checkArgument(!isOn || unfit.isEmpty(),
                "locks stay unreplicated: the members %s are of 0.2.0 or do not respond; upgrade, start or remove them", unfit);
        change(client, new LockRequest.Replicate(isOn), client.begin(deadline.what()));
    }

    /// See `Members.setTokenFloor`.
    public static void setFloor(ClusterClient client, long token) {
        RetryDeadline deadline = client.begin("setting the floor of the fencing tokens");
        Preconditions.checkArgument(probe(client, deadline), "only replicated locks have a floor; see `leasehold members locks`");
        change(client, new LockRequest.Floor(token), deadline);
    }

    private static void change(ClusterClient client, LockRequest request, RetryDeadline deadline) {
        ClusterClient.expect(client.tell(GROUP, new Request.OnLocks(request), deadline).response().answer(), NodeAnswer.Lock.class,
                deadline);
    }
}
