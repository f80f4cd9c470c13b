package io.leasehold.replication.raft;

import java.lang.System.Logger.Level;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.util.AwaitForSignal;

/// Wakes one thread of Ratis, in place of Ratis's own signal. Ratis loses a signal that comes between the thread's check for work and its
/// wait, so an applier polls every 100 ms, and a sender waits for its next heartbeat. This class keeps a signal until the thread waits.
///
/// Ratis has no setting for it. A version that lacks the private fields keeps its own signals. Thread-safe.
final class Wakeup extends AwaitForSignal {

    /// Ratis signals each commit, snapshot and stop to an applier. The limit is for a version that relies on its polling.
    private static final Duration APPLIER_REST = Duration.ofSeconds(5);

    /// The first permit stands for a signal that went to the object which this one replaces.
    private final Semaphore signals = new Semaphore(1);
    private final long restNanos;

    /// @param rest a wait without a signal lasts at least so long
    Wakeup(Duration rest) {
        super("leasehold");
        restNanos = rest.toNanos();
    }

    /// For the applier of a replica that has started.
    static void install(RaftServer.Division replica) {
        try {
            Object state = field(replica.getClass(), "state").get(replica);
            Object applier = ((Supplier<?>) field(state.getClass(), "stateMachineUpdater").get(state)).get();
            field(applier.getClass(), "awaitForSignal").set(applier, new Wakeup(APPLIER_REST));
        } catch (ReflectiveOperationException | RuntimeException e) {
            warn(e);
        }
    }

    /// For a leader's sender to one follower.
    static void install(LogAppender sender) {
        try {
            field(LogAppenderBase.class, "eventAwaitForSignal").set(sender, new Wakeup(Duration.ZERO));
        } catch (ReflectiveOperationException | RuntimeException e) {
            warn(e);
        }
    }

    static Field field(Class<?> owner, String name) throws NoSuchFieldException {
        Field field = owner.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    private static void warn(Exception cause) {
        System.getLogger(Wakeup.class.getName()).log(Level.WARNING, "a thread of this version of Ratis polls for its work: {0}", cause);
    }

    @Override
    public void await() throws InterruptedException {
        signals.acquire();
        signals.drainPermits();
    }

    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        boolean isSignalled = signals.tryAcquire(Math.max(unit.toNanos(time), restNanos), TimeUnit.NANOSECONDS);
        return signals.drainPermits() > 0 || isSignalled;
    }

    @Override
    public void signal() {
        // A thread that is always busy takes no permits, and their number must not overflow.
        if (signals.availablePermits() == 0) {
            signals.release();
        }
    }
}
