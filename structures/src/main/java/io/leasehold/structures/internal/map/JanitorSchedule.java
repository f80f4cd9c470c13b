package io.leasehold.structures.internal.map;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.structures.internal.async.AsyncWorkers;
import io.leasehold.structures.internal.map.resize.Resizer;
import io.leasehold.structures.internal.map.state.MapContext;
import io.leasehold.structures.internal.memory.StaleAccess;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;

/// Decides when a handle runs the [Janitor], so that expired entries go while a writable handle is open and other maps pay little.
///
/// A handle that knows of entries that expire tries a round at every tick. Any other handle only checks the root, at growing
/// intervals, for the due time that such handles leave there. A writer may have left without setting it, so some checks also sample
/// one subtable: the first few, those that find the number of entries changed, and every [#CHECKS_PER_SAMPLE]th.
///
/// One thread at a time calls [#tick()]; the other methods are thread-safe.
public final class JanitorSchedule {
    public static final int TICKS_PER_CHECK_MAX = 32;
    public static final int CHECKS_PER_SAMPLE = 16;
    private static final Logger LOG = System.getLogger(JanitorSchedule.class.getName());

    private final MapContext<?, ?> context;
    private final Resizer resizer;
    private volatile boolean isStarted;
    private volatile boolean isAnnounced;
    private volatile boolean isCheckRequested;
    private int ticksPerCheck = 1;
    private int ticksSinceCheck;
    private int checksSinceSample;
    private long sampledCount;
    private long cursor;

    public JanitorSchedule(MapContext<?, ?> context, Resizer resizer) {
        this.context = context;
        this.resizer = resizer;
    }

    /// Ticks once per janitor pause until `workers` close.
    public void start(AsyncWorkers workers) {
        isStarted = true;
        workers.repeat(this::tick, context.options().janitorPause().toNanos());
    }

    /// Requests a check at the next tick, because a caller reads the size, in which expired entries show.
    public void checkSoon() {
        isCheckRequested = true;
    }

    /// Does the work that is due.
    ///
    /// @return `false` if the handle can never reach the map again
    public boolean tick() {
        if (!context.memory().isConnected()) {
            return false;
        }
        if (context.memory().isReadOnly()) {
            return true;
        }
        try {
            if (!needsRounds() && (++ticksSinceCheck >= ticksPerCheck || isCheckRequested)) {
                check();
            }
            if (needsRounds() && janitor().round() != Janitor.NOT_NOW) {
                isAnnounced = true;
            }
        } catch (NoSuchNameException | IllegalStateException e) {
            log("stops", e);
            return false;
        } catch (StaleAccess | LeaseException e) {
            log("will try again", e);
        }
        return true;
    }

    private boolean needsRounds() {
        return isAnnounced || context.expiry().isInUse();
    }

    private void check() {
        isCheckRequested = false;
        ticksSinceCheck = 0;
        ticksPerCheck = Math.min(2 * ticksPerCheck, TICKS_PER_CHECK_MAX);
        Janitor janitor = janitor();
        if (janitor.isAnnounced()) {
            isAnnounced = true;
            return;
        }
        long count = context.counters().count(context.budget("cleaning"));
        boolean isNew = count != sampledCount || (count > 0 && ticksPerCheck < TICKS_PER_CHECK_MAX);
        if (isNew || ++checksSinceSample >= CHECKS_PER_SAMPLE) {
            cursor = janitor.sample(cursor);
            sampledCount = count;
            checksSinceSample = 0;
        }
    }

    /// Tells the other handles of entries that expire, if this one closes before its first round.
    public void handOver() {
        if (isStarted && !isAnnounced && context.expiry().isInUse() && !context.memory().isReadOnly()) {
            try {
                janitor().announce();
                isAnnounced = true;
            } catch (StaleAccess | LeaseException | IllegalStateException e) {
                log("leaves it to other handles to find the entries that expire", e);
            }
        }
    }

    /// A janitor holds the image of a subtable, which an idle handle should not keep.
    private Janitor janitor() {
        return new Janitor(context, resizer);
    }

    private void log(String consequence, RuntimeException cause) {
        LOG.log(Level.DEBUG, () -> "the janitor of map '" + context.name() + "' " + consequence, cause);
    }
}
