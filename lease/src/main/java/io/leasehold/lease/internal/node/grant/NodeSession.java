package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.internal.node.fabric.DataPath;
import io.leasehold.lease.internal.node.fabric.Grantee;
import io.leasehold.lease.internal.node.fabric.Opening;
import io.leasehold.lease.internal.node.fabric.RevokedKeys;
import io.leasehold.lease.internal.node.fabric.SideLimits;
import io.leasehold.lease.internal.node.fabric.WordRow;
import io.leasehold.lease.internal.node.memory.Account;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.protocol.ConnectionHello;
import io.leasehold.lease.internal.protocol.ControlMessage.Activate;
import io.leasehold.lease.internal.protocol.ControlMessage.LeaseKey;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.ReplyEncoder;
import io.leasehold.lease.internal.time.TimerQueue.Timer;
import io.leasehold.rdma.internal.shared.Pace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// What a node knows of a session. The lock of its server thread guards it.
public final class NodeSession implements Grantee {
    /// Most data queue pairs of a session: one in use, and the spare ones that `SessionOptions` allow.
    public static final int PATHS_MAX = 16;
    /// How often a session gets another data queue pair, once it has had as many as it may have at a time. A client that breaks one after
    /// the other, by accesses that are refused, halved the speed of others where it got new ones as fast as it could connect them.
    public static final long PATH_INTERVAL_NANOS = 2_000_000;
    /// Most allocations of a session; `NodeMemory` would hold millions of small ones.
    public static final int ALLOCATIONS_MAX = 1 << 16;

    public final UUID id;
    public final String principal;
    public final Account account;
    public final LeaseShard partition;
    public final WordRow row;
    public final SessionReplies replies = new SessionReplies();
    /// The calls that the node has served for it, on any thread.
    public final LongAdder calls = new LongAdder();
    /// Its leases that have begun and not ended, by id.
    public final IdTable<NodeLease> leases = new IdTable<>(NodeLease::id);
    /// Its requests for leases that are not answered.
    final List<LeaseDemand> demands = new ArrayList<>();
    /// Its session-bound memory, by offset.
    public final Map<Long, Allocation> memory = new HashMap<>();
    public final Timer<Runnable> term;
    public final RevokedKeys revokedKeys;

    /// Whether it has taken the key to all memory.
    public boolean isUnprotected;

    /// Its data queue pairs by index, and from [#PATHS_MAX] on its side queue pairs.
    public final @Nullable DataPath[] paths = new DataPath[PATHS_MAX + ConnectionHello.SIDES_MAX];
    public final SideKeys sideKeys;
    /// How often it may connect another.
    public final Pace connecting;
    /// How many that it had are being closed; see `Closer`.
    public int pathsClosing;
    /// The one that its client uses; windows are bound to it.
    public @Nullable DataPath active;
    /// The number of its activation; 0 before the first.
    public int generation;
    /// What opens its row of lease words to it.
    public @Nullable Opening rowOpening;
    /// The keys of the last activation.
    public List<LeaseKey> keys = List.of();
    /// The activation that was asked for last, if it was not carried out yet.
    public @Nullable AskedActivation asked;

    /// Where answers go, if there is a control queue pair.
    public @Nullable ControlConnection connection;
    /// Tests whether the proof still holds with which its client last introduced itself.
    public BooleanSupplier admission = () -> true;
    public long seenNanos;
    /// How long the node has been away since.
    public long awayNanos;
    /// How many completions had been taken when it was found to be silent for too long; -1 if it was not.
    public long silentSince = -1;
    public boolean ended;

    /// A request for an activation.
    public record AskedActivation(long requestId, Activate request) {
    }

    public NodeSession(UUID id, String principal, Account account, LeaseShard partition, WordRow row, LongSupplier clock,
            SideLimits sideLimits, Consumer<NodeSession> termOver) {
        this.id = id;
        this.principal = principal;
        this.account = account;
        this.partition = partition;
        this.row = row;
        connecting = new Pace(PATH_INTERVAL_NANOS, PATHS_MAX, clock.getAsLong());
        revokedKeys = new RevokedKeys(clock);
        sideKeys = new SideKeys(this, sideLimits.keys);
        term = new Timer<>(() -> termOver.accept(this));
    }

    @Override
    public WordRow row() {
        return row;
    }

    @Override
    public RevokedKeys revokedKeys() {
        return revokedKeys;
    }

    @Override
    public @Nullable DataPath active() {
        return active;
    }

    /// Whether something can be opened to it.
    @Override
    public boolean isActive() {
        return active != null && active.isUsable();
    }

    /// Answers a request, now or when it is sent again.
    public void answer(long requestId, Reply reply) {
        if (connection != null) {
            connection.judge(reply);
        }
        answer(requestId, partition.replies.any(requestId, reply));
    }

    void answer(long requestId, ReplyEncoder reply) {
        if (replies.answer(requestId, reply) && connection != null) {
            connection.send(reply.bytes(), reply.length());
        }
    }

    /// The session gave a sign of life at `nowNanos`.
    public void see(long nowNanos) {
        seenNanos = nowNanos;
        awayNanos = 0;
        silentSince = -1;
    }
}
