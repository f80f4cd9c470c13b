package io.leasehold.rdma.internal.shared;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// A lock for short steps that heartbeats and renewals share with the application's threads. A virtual thread stays on its carrier while it
/// waits for this lock.
///
/// A parked virtual thread might get no carrier for as long as the application computes. It would keep its locks and roles meanwhile. A
/// release wakes only the first waiter, so all threads that queue behind it would wait too.
public final class MountedLock extends ReentrantLock {
    private static final long serialVersionUID = 1;
    /// About as long as a write to a socket takes.
    private static final int SPINS = 512;
    private static final int NAP_MICROS = 50;
    /// A holder that takes longer than these naps is blocked, and may need the carrier itself.
    private static final int NAPS = 4096;

    public MountedLock() {
    }

    public MountedLock(boolean isFair) {
        super(isFair);
    }

    @Override
    public void lock() {
        if (!Threads.isVirtual() || !awaitMounted()) {
            super.lock();
        }
    }

    private boolean awaitMounted() {
        for (int attempt = 0; attempt < SPINS + NAPS; attempt++) {
            if ((!isFair() || !hasQueuedThreads() || isHeldByCurrentThread()) && tryLock()) {
                return true;
            }
            if (attempt < SPINS) {
                Thread.onSpinWait();
            } else {
                Nap.take();
            }
        }
        return false;
    }

    /// Each of the JDK's ways to sleep or yield gives the carrier up.
    private static final class Nap {
        private static final @Nullable MethodHandle USLEEP = find();

        @SuppressWarnings("restricted")
        private static @Nullable MethodHandle find() {
            Linker linker = Linker.nativeLinker();
            return linker.defaultLookup().find("usleep").map(code -> linker.downcallHandle(code, FunctionDescriptor.ofVoid(JAVA_INT)))
                    .orElse(null);
        }

        static void take() {
            try {
                if (USLEEP != null) {
                    USLEEP.invokeExact(NAP_MICROS);
                }
            } catch (Throwable e) {
                throw new IllegalStateException("usleep", e);
            }
        }
    }
}
