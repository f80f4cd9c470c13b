package io.leasehold.structures.internal.provider;

import com.google.common.primitives.Bytes;
import io.leasehold.lease.LeaseException;
import io.leasehold.structures.internal.handle.StructureCalls;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Chooses the thread for each call of one client, and turns its outcome into a response. Thread-safe.
///
/// An operation runs on the thread of the client's connection, since handing it to another takes longer than running it. It may have to
/// wait for memory or for a dead client's split, which stalls the client's other calls. After that, each call gets a virtual thread for
/// a while.
final class CallRunner {
    private static final System.Logger LOG = System.getLogger(CallRunner.class.getName());
    /// Calls that run at once, each with buffers of its own.
    private static final int RUNNING_MAX = 16;
    /// Calls that run or wait for that. A cancelled one counts until its turn has come.
    private static final int PENDING_MAX = 1024;
    private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(400);
    private static final long THREADED_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final ThreadFactory THREADS = Thread.ofVirtual().name("leasehold-node-service").factory();

    private final LongSupplier clock;
    private final Semaphore running = new Semaphore(RUNNING_MAX);
    private final Semaphore pending = new Semaphore(PENDING_MAX);
    private volatile long threadedUntilNanos;

    CallRunner(LongSupplier clock) {
        this.clock = clock;
        threadedUntilNanos = clock.getAsLong();
    }

    static CompletableFuture<byte[]> status(byte status) {
        return CompletableFuture.completedFuture(new byte[] {status});
    }

    /// Runs an operation, which usually has ended when this returns.
    CompletableFuture<byte[]> run(Supplier<byte[]> work) {
        if (clock.getAsLong() - threadedUntilNanos < 0) {
            return start(() -> timed(work));
        }
        return CompletableFuture.completedFuture(respond(() -> timed(work)));
    }

    private byte[] timed(Supplier<byte[]> work) {
        long startNanos = clock.getAsLong();
        try {
            return work.get();
        } finally {
            long endNanos = clock.getAsLong();
            if (endNanos - startNanos > STALL_NANOS) {
                threadedUntilNanos = endNanos + THREADED_NANOS;
            }
        }
    }

    /// Starts work that always waits on a thread of its own.
    CompletableFuture<byte[]> start(Supplier<byte[]> work) {
        if (!pending.tryAcquire()) {
            return status(StructureCalls.DECLINED);
        }
        return CompletableFuture.supplyAsync(() -> respond(work), task -> THREADS.newThread(() -> {
            running.acquireUninterruptibly();
            try {
                task.run();
            } finally {
                running.release();
                pending.release();
            }
        }).start());
    }

    private static byte[] respond(Supplier<byte[]> work) {
        try {
            return Bytes.concat(new byte[] {StructureCalls.DONE}, work.get());
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.log(Level.DEBUG, "the node did not run a call on a structure", e);
            boolean isInDoubt = e instanceof Error
                    || (e instanceof LeaseException typed && typed.effect() == LeaseException.Effect.UNKNOWN);
            return new byte[] {isInDoubt ? StructureCalls.IN_DOUBT : StructureCalls.DECLINED};
        }
    }
}
