package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.rdma.MemoryWindow;
import io.leasehold.rdma.MemoryWindowType;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.RdmaError;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.RemoteKey;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The memory windows of a node, of type 2B: made when they are first needed, because making one is a system call, and kept for the next
/// lease.
///
/// A window comes back only when its invalidation has completed, and the one that has rested longest is handed out first, so
/// that it takes as long as possible until a key comes round again. Each server thread has a shelf of its own, and goes
/// to those of others only when no further window can be made. Thread-safe.
final class WindowPool implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(WindowPool.class.getName());

    private final ProtectionDomain domain;
    private final int windowsMax;
    /// Each is guarded by itself.
    private final List<ArrayDeque<Window>> shelves;
    private final AtomicInteger made = new AtomicInteger();

    /// A window, and the key of its last bind.
    static final class Window implements Opening {
        private final MemoryWindow window;
        private int key;
        private boolean mayBeBound;
        private boolean isOpen;

        private Window(MemoryWindow window) {
            this.window = window;
            key = window.remoteKey();
        }

        MemoryWindow window() {
            return window;
        }

        @Override
        public int key() {
            return key;
        }

        @Override
        public boolean isOpen() {
            return isOpen;
        }

        @Override
        public @Nullable Failed refusal() {
            return null;
        }

        boolean mayBeBound() {
            return mayBeBound;
        }

        /// A bind is about to be posted.
        void binding() {
            mayBeBound = true;
        }

        /// An invalidation has completed.
        void invalidated() {
            mayBeBound = false;
            isOpen = false;
        }

        /// A key that differs from that of the last bind, as [RemoteKey#next] gives it but without an allocation.
        int nextKey() {
            return (key & ~RemoteKey.VARIANT_MASK) | ((key + 1) & RemoteKey.VARIANT_MASK);
        }

        /// A bind with `newKey` has completed.
        void bound(int newKey) {
            key = newKey;
            isOpen = true;
        }
    }

    WindowPool(ProtectionDomain domain, int windowsMax, int threads) {
        this.domain = domain;
        this.windowsMax = windowsMax;
        shelves = Stream.generate(ArrayDeque<Window>::new).limit(threads).toList();
    }

    /// Takes an unbound window, or answers `null` if the pool's or the device's limit is reached.
    ///
    /// @param revoked keys that its next bind must not have
    @Nullable Window take(int thread, RevokedKeys revoked) {
        Window window = poll(shelves.get(thread), revoked);
        if (window == null) {
            window = made.incrementAndGet() <= windowsMax ? allocate() : null;
            made.addAndGet(window == null ? -1 : 0);
        }
        for (int i = 1; i < shelves.size() && window == null; i++) {
            window = poll(shelves.get((thread + i) % shelves.size()), revoked);
        }
        return window;
    }

    private static @Nullable Window poll(ArrayDeque<Window> shelf, RevokedKeys revoked) {
        synchronized (shelf) {
            for (int left = shelf.size(); left > 0; left--) {
                Window window = shelf.removeFirst();
                if (!revoked.contains(window.nextKey())) {
                    return window;
                }
                shelf.addLast(window);
            }
            return null;
        }
    }

    private @Nullable Window allocate() {
        try {
            return new Window(domain.allocateMemoryWindow(MemoryWindowType.TYPE_2B));
        } catch (RdmaException e) {
            if (e.error() == RdmaError.OUT_OF_RESOURCES) {
                return null;
            }
            throw e;
        }
    }

    /// Takes back a window whose invalidation has completed, or that was never bound.
    void giveBack(int thread, Window window) {
        ArrayDeque<Window> shelf = shelves.get(thread);
        synchronized (shelf) {
            shelf.addLast(window);
        }
    }

    /// Frees a window that may be bound.
    ///
    /// @return whether its key opens nothing any more; if not, the device keeps it, and this must be called again
    boolean discard(Window window) {
        try {
            window.window.close();
        } catch (RdmaException e) {
            LOG.log(System.Logger.Level.DEBUG, "a window was not freed", e);
            return false;
        }
        made.decrementAndGet();
        return true;
    }

    /// How many windows are on no shelf, leaked ones included.
    int inUse() {
        int count = made.get();
        for (ArrayDeque<Window> shelf : shelves) {
            synchronized (shelf) {
                count -= shelf.size();
            }
        }
        return count;
    }

    /// Frees the windows that are not in use.
    @Override
    public void close() {
        for (ArrayDeque<Window> shelf : shelves) {
            synchronized (shelf) {
                shelf.forEach(window -> window.window.close());
                shelf.clear();
            }
        }
    }
}
