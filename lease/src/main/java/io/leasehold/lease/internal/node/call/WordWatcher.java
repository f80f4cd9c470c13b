package io.leasehold.lease.internal.node.call;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.call.Call;
import io.leasehold.lease.call.CallProvider;
import io.leasehold.lease.internal.protocol.AwaitChange;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.internal.shared.Threads;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// The provider of [AwaitChange]. One-sided writes bypass the node's CPU, so one thread polls all watched words.
///
/// The thread starts with the first wait, and sleeps while there is none. After each new wait it polls quickly and then backs off.
public final class WordWatcher implements CallProvider {
    private static final long PAUSE_MIN_NANOS = 50_000;
    private static final long PAUSE_MAX_NANOS = 2_000_000;
    /// Waking a thread can cost 100 µs on a virtual machine, so a node without a new wait for this long polls less often.
    private static final long IDLE_AFTER_NANOS = 500_000_000;
    private static final long IDLE_PAUSE_NANOS = 10_000_000;

    private final LongSupplier clock;
    private final AtomicLong ids = new AtomicLong();
    /// A hash table would stay as slow to traverse as it was at its largest.
    private final ConcurrentMap<Long, Wait> waits = new ConcurrentSkipListMap<>();
    private final Semaphore arrivals = new Semaphore(0);
    private volatile boolean isClosed;

    private record Wait(Call call, AwaitChange request, long startNanos, CompletableFuture<byte[]> response) {
        /// Completes the response if a word has changed or the timeout had passed at `nowNanos`.
        void poll(long nowNanos) {
            try {
                boolean changed = hasChanged();
                if (changed || nowNanos - startNanos >= request.timeoutNanos()) {
                    response.complete(AwaitChange.encodeResponse(changed));
                }
            } catch (RuntimeException e) {
                response.completeExceptionally(e);
            }
        }

        private boolean hasChanged() {
            for (AwaitChange.Word word : request.words()) {
                OptionalLong value = call.readWord(word.offset());
                if (value.isEmpty() || value.getAsLong() != word.expected()) {
                    return true;
                }
            }
            return false;
        }
    }

    /// For [java.util.ServiceLoader].
    public WordWatcher() {
        this(SystemClock.NANOS);
    }

    WordWatcher(LongSupplier clock) {
        this.clock = clock;
    }

    @Override
    public String name() {
        return AwaitChange.PROVIDER;
    }

    @Override
    public Set<AccessRight> rights(byte[] request) {
        AwaitChange.decode(request);
        return Set.of(AccessRight.READ);
    }

    // The action that is attached to the future cannot fail, so nothing reads the stage that it returns.
    @SuppressWarnings("FutureReturnValueIgnored")
    @Override
    public CompletableFuture<byte[]> serve(Call call) {
        Wait wait = new Wait(call, AwaitChange.decode(call.request()), clock.getAsLong(), new CompletableFuture<>());
        wait.poll(wait.startNanos);
        if (!wait.response.isDone()) {
            long id = ids.incrementAndGet();
            waits.put(id, wait);
            wait.response.whenComplete((_, _) -> waits.remove(id));
            arrivals.release();
            if (id == 1) {
                Threads.daemon("leasehold-node-watcher").start(this::run);
            }
        }
        return wait.response;
    }

    private void run() {
        long pauseNanos = PAUSE_MIN_NANOS;
        long pausedNanos = 0;
        while (!isClosed) {
            if (waits.isEmpty()) {
                arrivals.acquireUninterruptibly();
                pauseNanos = PAUSE_MIN_NANOS;
                pausedNanos = 0;
            } else {
                long nowNanos = clock.getAsLong();
                waits.values().forEach(wait -> wait.poll(nowNanos));
                boolean hasNewWait = Uninterruptibles.tryAcquireUninterruptibly(arrivals, pauseNanos, TimeUnit.NANOSECONDS);
                pausedNanos = hasNewWait ? 0 : pausedNanos + pauseNanos;
                pauseNanos = pausedNanos < IDLE_AFTER_NANOS ? Math.clamp(pausedNanos, PAUSE_MIN_NANOS, PAUSE_MAX_NANOS) : IDLE_PAUSE_NANOS;
            }
            arrivals.drainPermits();
        }
    }

    @Override
    public void close() {
        isClosed = true;
        arrivals.release();
    }
}
