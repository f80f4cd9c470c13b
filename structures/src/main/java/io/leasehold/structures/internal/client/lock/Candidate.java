package io.leasehold.structures.internal.client.lock;

import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.async.HoldTimer;
import io.leasehold.structures.internal.client.holds.HoldClaim;
import io.leasehold.structures.internal.client.holds.Wish;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/// Keeps one participant in an election, through all its entries. Thread-safe.
public final class Candidate {
    private static final System.Logger LOG = System.getLogger(Candidate.class.getName());
    private static final long REJOIN_NANOS = 250_000_000;

    private final SharedHolds holds;
    private final Wish wish;
    private final boolean rejoins;
    private final Runnable onEnd;
    /// Those who wait for it to lead. Each gets false if it never will.
    private final Set<CompletableFuture<Boolean>> waiting = ConcurrentHashMap.newKeySet();
    private volatile HoldClaim claim;
    /// That of the latest leadership before [#claim], or 0.
    private volatile long formerToken;
    private volatile boolean isOver;

    /// Joins.
    ///
    /// @param onEnd must not block, and may run twice
    public Candidate(SharedHolds holds, Wish wish, boolean rejoins, Consumer<Candidate> onEnd) {
        this.holds = holds;
        this.wish = wish;
        this.rejoins = rejoins;
        this.onEnd = () -> onEnd.accept(this);
        claim = holds.join(wish);
    }

    /// Begins to follow its claim.
    public void start() {
        HoldClaim own = claim;
        CompletableFuture<Void> _ = own.whenLeading().thenAccept(leads -> {
            if (leads) {
                tell(true);
            }
        });
        own.whenOver(rejoins ? this::rejoinSoon : this::finish);
    }

    /// That of its latest entry.
    public HoldClaim claim() {
        return claim;
    }

    /// That of its latest leadership, or 0 if it has never led.
    public long token() {
        HoldClaim own = claim;
        return own.whenLeading().getNow(false) ? own.token() : formerToken;
    }

    private void tell(boolean leads) {
        List.copyOf(waiting).forEach(one -> one.complete(leads));
    }

    private void finish() {
        isOver = true;
        tell(false);
        onEnd.run();
    }

    private void rejoinSoon() {
        if (!isOver) {
            Future<?> _ = HoldTimer.after(REJOIN_NANOS, () -> Threads.waiter("leasehold-election-rejoin").start(this::rejoin));
        }
    }

    private void rejoin() {
        try {
            if (!isOver) {
                formerToken = token();
                claim = holds.join(wish);
                start();
            }
            if (isOver) {
                boolean _ = claim.end();
            }
        } catch (LeaseException | IllegalArgumentException e) {
            LOG.log(System.Logger.Level.DEBUG, wish.what() + " has failed, and will be tried again", e);
            rejoinSoon();
        } catch (IllegalStateException _) {
            // The program has closed its session.
            finish();
        }
    }

    /// Completes with true when it leads, and with false when it never will. No action on it may block. A caller that leaves completes it.
    @SuppressWarnings("UndefinedEquals") // Futures are equal by identity, and that is the intended test.
    public CompletableFuture<Boolean> whenLeading() {
        CompletableFuture<Boolean> future = new CompletableFuture<>();
        waiting.add(future);
        CompletableFuture<Boolean> _ = future.whenComplete((_, _) -> waiting.remove(future));
        if (claim.isKept()) {
            future.complete(true);
        } else if (isOver) {
            future.complete(false);
        }
        return future;
    }

    /// Leaves the election for good.
    ///
    /// @param isLost whether to report that as a loss
    public void leave(boolean isLost) {
        finish();
        if (isLost) {
            claim.lose();
        } else {
            boolean _ = claim.end();
        }
    }
}
