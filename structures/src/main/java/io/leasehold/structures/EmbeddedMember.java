package io.leasehold.structures;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.DurableNode;
import io.leasehold.lease.MemoryNode;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.retry.Pacing;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/// The member of a durable cluster that a client runs in its own process; see [Leasehold.Builder#member]. It ends with the client.
/// Thread-safe.
public final class EmbeddedMember {
    private static final System.Logger LOG = System.getLogger(EmbeddedMember.class.getName());
    private static final Duration POLL = Duration.ofMillis(50);
    private static final Duration FIRST_REPORT = Duration.ofSeconds(3);
    private static final Duration REPORTS = Duration.ofSeconds(30);

    private final DurableNode.Embedded durable;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();

    private EmbeddedMember(DurableNode.Embedded durable) {
        this.durable = durable;
    }

    static EmbeddedMember watching(DurableNode.Embedded durable, Pacing pacing) {
        EmbeddedMember member = new EmbeddedMember(durable);
        CompletableFuture<Void> _ = durable.whenEnded().whenComplete((_, cause) -> member.ready.completeExceptionally(
                cause != null ? cause : new IllegalStateException(member + " was closed or removed from its cluster before it was ready."
                        + " A removed member joins again if it starts on an empty directory")));
        Threads.daemon("leasehold-member-start").start(() -> member.watch(pacing));
        return member;
    }

    private void watch(Pacing pacing) {
        long reportNanos = pacing.clock().getAsLong() + FIRST_REPORT.toNanos();
        while (!ready.isDone()) {
            List<String> obstacles = obstacles();
            if (obstacles.isEmpty()) {
                LOG.log(Level.INFO, this + " is ready");
                ready.complete(null);
                return;
            }
            if (pacing.clock().getAsLong() - reportNanos >= 0) {
                LOG.log(Level.INFO, this + " is not ready: " + String.join("; ", obstacles));
                reportNanos = pacing.clock().getAsLong() + REPORTS.toNanos();
            }
            pacing.pause(POLL.toNanos());
        }
    }

    /// Returns when the member is ready or the time is over, and throws what has stopped it meanwhile.
    void awaitStart(Duration limit) {
        try {
            Uninterruptibles.getUninterruptibly(ready, limit);
        } catch (TimeoutException _) {
            // The other instances may start only when this one has.
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNull(e.getCause());
            Throwables.throwIfUnchecked(cause);
            throw new IllegalStateException(this + " has stopped", cause);
        }
    }

    /// Its entry in the list of members.
    public String address() {
        return durable.address();
    }

    /// Its node, for [meters][io.leasehold.lease.NodeMetrics] and reports. The node's number is its place in the list, from 0.
    public MemoryNode node() {
        return durable.node();
    }

    /// A sentence for each thing that keeps the member from being ready now, such as a missing majority or a replica that lags. While there
    /// is none, another member may stop. It does not block.
    public List<String> obstacles() {
        return durable.obstacles();
    }

    /// Completes when the member first has no [obstacle][#obstacles], and exceptionally if it stops before. Each call returns a future of
    /// its own.
    public CompletableFuture<Void> whenReady() {
        return ready.copy();
    }

    /// Completes when the member has stopped: normally if the client was closed or the member was removed, and exceptionally if its disk
    /// has failed or its cluster refuses it. An open client goes on with the other members.
    public CompletableFuture<Void> whenEnded() {
        return durable.whenEnded();
    }

    @Override
    public String toString() {
        return "member " + node().number() + " at " + address();
    }
}
