package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.internal.node.fabric.WindowPool.Window;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.RefusedException;
import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.RdmaException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/// Opens memory by memory windows of type 2B, which answer on the queue pair that they are bound on and on no other. All data queue
/// pairs share the protection domain of the [WindowMemory].
///
/// What is opened and closed for one session between two calls of [#run] is one chain behind one doorbell.
final class WindowBacking implements Backing {
    private final WindowMemory memory;
    private final long dataAddress;
    private final int thread;
    private final ChainRunner chains;
    // The rows of lease words, as windows are bound to them.
    private final Map<Grantee, MemoryRegion> rows = new HashMap<>();

    WindowBacking(WindowMemory memory, int thread, ChainRunner chains) {
        this.memory = memory;
        dataAddress = memory.data.address();
        this.thread = thread;
        this.chains = chains;
    }

    @Override
    public Opening take(Grantee session) throws RefusedException {
        Window window = memory.windows.take(thread, session.revokedKeys());
        if (window == null) {
            throw new RefusedException(Reason.OUT_OF_WINDOWS,
                    "the node's device has no window left; raise maxWindows of its DeviceOptions");
        }
        return window;
    }

    @Override
    public void open(Grantee session, Opening opening, long offset, long lengthBytes, int access) {
        path(session).bind((Window) opening, memory.data, dataAddress + offset, lengthBytes, access);
    }

    @Override
    public void openRow(Grantee session, Opening opening) {
        MemoryRegion row = Objects.requireNonNull(rows.get(session));
        path(session).bind((Window) opening, row, row.address(), row.lengthBytes(), AccessFlag.REMOTE_ATOMIC.bit());
    }

    @Override
    public void close(Grantee session, Opening opening) {
        if (opening.isOpen() && session.isActive()) {
            path(session).invalidate((Window) opening);
        }
    }

    /// A window that was not invalidated is freed, which kills its key as well.
    @Override
    public boolean release(Opening opening) {
        Window window = (Window) opening;
        if (!window.mayBeBound()) {
            memory.windows.giveBack(thread, window);
        } else if (!memory.windows.discard(window)) {
            return false;
        }
        return true;
    }

    private DataPath path(Grantee session) {
        DataPath path = Objects.requireNonNull(session.active());
        if (!path.hasRoom()) {
            run();
        }
        if (!path.hasSteps()) {
            chains.begin(path);
        }
        return path;
    }

    @Override
    public void run() {
        chains.run();
    }

    @Override
    public void enter(Grantee session) {
        rows.put(session, memory.register(session.row().memory(), AccessFlag.LOCAL_WRITE, AccessFlag.MW_BIND));
    }

    @Override
    public boolean leave(Grantee session) {
        MemoryRegion row = rows.get(session);
        if (row != null) {
            try {
                memory.deregister(row);
            } catch (RdmaException e) {
                return false;
            }
            rows.remove(session);
        }
        return true;
    }

    @Override
    public DataDomain domain(Grantee session) {
        return memory.domain;
    }

    @Override
    public int inUse() {
        // Windows move between the threads' shelves, so the first thread counts for all.
        return thread == 0 ? memory.windows.inUse() : 0;
    }

    @Override
    public int unprotectedKey(Grantee session) {
        return Objects.requireNonNull(memory.unprotected, "the options allow it").remoteKey();
    }
}
