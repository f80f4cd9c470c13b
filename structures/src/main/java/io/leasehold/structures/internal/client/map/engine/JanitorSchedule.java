package io.leasehold.structures.internal.client.map.engine;

import io.leasehold.lease.LeaseException;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.memory.StaleAccess;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;

/// Decides when a handle runs the [Janitor], so that expired entries go while a writable handle is open and other maps pay little.
///
/// A handle that knows of entries that expire tries a round at every tick. Any other handle only checks the root, at growing
/// intervals, for the due time that such handles leave there. A writer may have left without setting it, so some checks also sample
/// one subtable: the first few, those that find the number of entries changed, and every [#CHECKS_PER_SAMPLE]th.
/// Counting the entries of a cluster's map asks every node, so there a check counts only after a caller has done so.
///
/// One thread at a time ticks; the other methods are thread-safe.
public final class JanitorSchedule {
    public static final int TICKS_PER_CHECK_MAX = 32;
    public static final int CHECKS_PER_SAMPLE = 16;
    private static final Logger LOG = System.getLogger(JanitorSchedule.class.getName());

    private volatile boolean isAnnounced;
    private volatile boolean isCheckRequested;
    private int ticksPerCheck = 1;
    private int ticksSinceCheck;
    private int checksSinceSample;
    private long sampledCount;
    private long cursor;

    /// Requests a check at the next tick, because a caller reads the size, in which expired entries show.
    public void checkSoon() {
        isCheckRequested = true;
    }

    /// Counts a tick, and returns whether it has work for [#work]. It needs no remote memory.
    public boolean tick(MapContext<?, ?> context) {
        return needsRounds(context) || ++ticksSinceCheck >= ticksPerCheck || isCheckRequested;
    }

    /// Whether the map is known to have entries that expire.
    public boolean needsRounds(MapContext<?, ?> context) {
        return isAnnounced || context.expiry().isInUse();
    }

    /// Does the work that is due.
    public void work(MapEngine<?, ?> map) {
        if (!needsRounds(map.context())) {
            check(map);
        }
        if (needsRounds(map.context()) && !map.context().memory().isReadOnly() && janitor(map).round() != Janitor.NOT_NOW) {
            isAnnounced = true;
        }
    }

    private void check(MapEngine<?, ?> map) {
        boolean counts = isCheckRequested || !map.context().memory().isSpread();
        isCheckRequested = false;
        ticksSinceCheck = 0;
        ticksPerCheck = Math.min(2 * ticksPerCheck, TICKS_PER_CHECK_MAX);
        Janitor janitor = janitor(map);
        boolean hasDueTime = janitor.isAnnounced();
        // A new attachment learns that it may only read by its first lease.
        if (map.context().memory().isReadOnly()) {
            return;
        }
        if (hasDueTime) {
            isAnnounced = true;
            return;
        }
        long count = counts ? map.path().count() : sampledCount;
        boolean isNew = count != sampledCount || ((count > 0 || !counts) && ticksPerCheck < TICKS_PER_CHECK_MAX);
        if (isNew || ++checksSinceSample >= CHECKS_PER_SAMPLE) {
            cursor = janitor.sample(cursor);
            sampledCount = count;
            checksSinceSample = 0;
            if (cursor == 0) {
                // The early checks only serve to see much of the map soon.
                ticksPerCheck = TICKS_PER_CHECK_MAX;
            }
        }
    }

    /// Whether other handles may not know of the entries that expire, because this one has made no round yet.
    public boolean needsHandOver(MapContext<?, ?> context) {
        return !isAnnounced && context.expiry().isInUse() && !context.memory().isReadOnly();
    }

    /// Tells the other handles of entries that expire.
    public void handOver(MapEngine<?, ?> map) {
        try {
            janitor(map).announce();
            isAnnounced = true;
        } catch (StaleAccess | LeaseException e) {
            LOG.log(Level.DEBUG, () -> "map '" + map.context().name() + "' leaves it to other handles to find what expires", e);
        }
    }

    /// A janitor holds the image of a subtable, which an idle handle should not keep.
    private static Janitor janitor(MapEngine<?, ?> map) {
        return new Janitor(map);
    }
}
