package io.leasehold.lease.internal.client.view;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.internal.client.view.SessionViews.Outcome;
import io.leasehold.lease.internal.resident.HeapView;
import io.leasehold.rdma.internal.shared.Threads;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Keeps a session's view of one heap whole while it is in use, and lets go of it afterwards. No reader waits for that. Thread-safe.
final class ViewKeeper {
    private static final Threads.Starter THREADS = Threads.upkeep("leasehold-views");
    /// After a request that has brought nothing new, the pause before the next doubles between these.
    private static final long PAUSE_MIN_NANOS = 2_000_000;
    private static final long PAUSE_MAX_NANOS = 1_000_000_000;
    /// The pause between two looks at a heap that is moving into files.
    private static final long GROWTH_PAUSE_MAX_NANOS = 100_000_000;
    private static final long GROWTH_NANOS_MAX = 10_000_000_000L;
    /// The client renews a view at this interval, and drops a view that nobody has read for as long. The node forgets a heap after three
    /// intervals without a request.
    private static final long RENEWAL_NANOS = 60_000_000_000L;

    private final Function<MappedFiles, Outcome> asking;
    private final LongSupplier clock;
    /// Guards the files, and is held during a request.
    private final ReentrantLock lock = new ReentrantLock();
    private final MappedFiles files;
    private final AtomicBoolean isStarted = new AtomicBoolean();
    private volatile @Nullable HeapView view;
    private volatile long askedNanos;
    private volatile long usedNanos;
    private volatile long pauseNanos;
    private volatile boolean isClosed;

    ViewKeeper(Function<MappedFiles, Outcome> asking, LongSupplier clock) {
        this.asking = asking;
        this.clock = clock;
        files = new MappedFiles(clock);
        askedNanos = clock.getAsLong();
        usedNanos = askedNanos;
    }

    /// See [io.leasehold.lease.internal.resident.HeapViewer#afterMiss].
    @Nullable HeapView afterMiss(@Nullable HeapView failed) {
        HeapView latest = view;
        boolean isWanting = latest == null || (latest.equals(failed) && latest.isWanting());
        if (isWanting && !isStarted.get() && clock.getAsLong() - askedNanos >= pauseNanos) {
            usedNanos = clock.getAsLong();
            refreshSoon();
        }
        return latest;
    }

    private void refreshSoon() {
        if (isStarted.compareAndSet(false, true)) {
            THREADS.start(() -> {
                try {
                    String _ = refresh();
                } finally {
                    isStarted.set(false);
                }
            });
        }
    }

    /// Asks until the view no longer grows, and returns why it is not whole, or `null`.
    @Nullable String refresh() {
        long startNanos = clock.getAsLong();
        for (long nanos = PAUSE_MIN_NANOS;; nanos = Math.min(GROWTH_PAUSE_MAX_NANOS, 2 * nanos)) {
            Outcome outcome = ask();
            if (!outcome.isGrowing()) {
                return outcome.obstacle();
            }
            if (clock.getAsLong() - startNanos > GROWTH_NANOS_MAX) {
                return "the node is still moving the structure into files";
            }
            Uninterruptibles.sleepUninterruptibly(Duration.ofNanos(nanos));
        }
    }

    private Outcome ask() {
        lock.lock();
        try {
            HeapView before = view;
            boolean hadEnded = before != null && before.hasEnded();
            Outcome outcome = isClosed ? Outcome.without("the session has ended") : asking.apply(files);
            HeapView after = outcome.view();
            view = after;
            if (after == null && !outcome.isGrowing()) {
                files.clear();
            }
            boolean isNew = after != null && (before == null || hadEnded || after.spaceCount() != before.spaceCount());
            pauseNanos = isNew ? PAUSE_MIN_NANOS : Math.clamp(2 * pauseNanos, PAUSE_MIN_NANOS, PAUSE_MAX_NANOS);
            askedNanos = clock.getAsLong();
            return outcome;
        } finally {
            lock.unlock();
        }
    }

    /// Returns false if it has closed. It does not wait.
    ///
    /// @param mayGoOn false to close it
    boolean tick(boolean mayGoOn) {
        HeapView now = view;
        if (now != null && now.takeUse()) {
            usedNanos = clock.getAsLong();
        }
        if (!mayGoOn || clock.getAsLong() - usedNanos > RENEWAL_NANOS) {
            isClosed = true;
            THREADS.start(this::ask);
            return false;
        }
        if (clock.getAsLong() - askedNanos > RENEWAL_NANOS || (now != null && now.hasEnded())) {
            refreshSoon();
        }
        return true;
    }
}
