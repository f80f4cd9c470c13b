package io.leasehold.lease.internal.node.fabric;

import com.google.common.util.concurrent.Monitor;
import io.leasehold.rdma.internal.shared.Threads;
import java.lang.System.Logger.Level;
import java.util.concurrent.TimeUnit;

/// Closes what clients were connected to, beside the control thread: to end a connection in order can take as long as its peer
/// lets it, and the control thread waits for nobody.
public final class Closer {
    private static final System.Logger LOG = System.getLogger(Closer.class.getName());

    private int open;
    private final Monitor monitor = new Monitor();
    private final Monitor.Guard idle = monitor.newGuard(() -> open == 0);

    /// Closes `leaving` soon, and then runs `then`.
    public void close(AutoCloseable leaving, Runnable then) {
        addOpen(1);
        Threads.upkeep("leasehold-node-close").start(() -> {
            try {
                leaving.close();
            } catch (Exception e) {
                LOG.log(Level.WARNING, "closing " + leaving + " of a client failed", e);
            } finally {
                then.run();
                addOpen(-1);
            }
        });
    }

    private void addOpen(int change) {
        monitor.enter();
        try {
            open += change;
        } finally {
            monitor.leave();
        }
    }

    /// Waits until all that was to be closed is.
    ///
    /// @return whether it is, before `timeoutMillis` have passed
    public boolean awaitIdle(long timeoutMillis) {
        monitor.enter();
        try {
            // The wait is bounded; whoever interrupts finds the status kept.
            return monitor.waitForUninterruptibly(idle, timeoutMillis, TimeUnit.MILLISECONDS);
        } finally {
            monitor.leave();
        }
    }
}
