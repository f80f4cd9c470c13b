package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.node.fabric.FabricPart;
import io.leasehold.lease.internal.node.fabric.Leftovers;
import io.leasehold.lease.internal.node.memory.EndedLease;
import io.leasehold.lease.internal.node.memory.LeaseIds;
import io.leasehold.lease.internal.protocol.ReplyEncoder;
import io.leasehold.lease.internal.time.TimerQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// Holds the leases of the sessions that one server thread serves, and what it needs to grant and end them. One thread at a time uses it.
public final class LeaseShard {
    public final FabricPart device;
    public final LeaseRegister leases;
    public final LeaseDemands demands;
    public final LeaseCommit commit;
    public final PendingReleases releases;
    public final NodeActivity activity;
    public final ReplyEncoder replies = new ReplyEncoder();
    private final TimerQueue<Runnable> timerQueue;
    private final List<Runnable> due = new ArrayList<>();

    /// The thread that serves a shard.
    public interface Owner {
        /// Has it run a commit soon. Any thread may call this.
        void wake();

        /// Passes the end of a lease on to whoever manages memory.
        void ended(EndedLease lease);
    }

    /// @param nodeLeases counts the leases of all shards
    public LeaseShard(NodeOptions options, FabricPart device, int threads, AtomicInteger nodeLeases, Owner owner) {
        this.device = device;
        timerQueue = new TimerQueue<>();
        activity = new NodeActivity(options.node());
        leases = new LeaseRegister(options, new LeaseIds(device.thread(), threads), nodeLeases, owner);
        demands = new LeaseDemands(options, leases, activity, timerQueue);
        commit = new LeaseCommit(options, leases, demands, activity, device, new Leftovers(timerQueue, options.clock()));
        releases = new PendingReleases(leases);
    }

    /// Queues what is due for the next commit.
    public void expire(long nowNanos) {
        leases.expire(nowNanos);
        timerQueue.expire(nowNanos, due);
        due.forEach(Runnable::run);
        due.clear();
    }

    /// When [#expire] has something to do next; [Long#MAX_VALUE] for never.
    public long nextNanos() {
        return Math.min(leases.nextNanos(), timerQueue.nextNanos());
    }
}
