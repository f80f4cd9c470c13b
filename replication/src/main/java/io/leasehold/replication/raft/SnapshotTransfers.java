package io.leasehold.replication.raft;

import com.google.common.collect.Comparators;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Guards the snapshots that one replica sends. Ratis sends whatever the file holds, and repeats a failed attempt at once. Thread-safe.
final class SnapshotTransfers {
    private static final System.Logger LOG = System.getLogger(SnapshotTransfers.class.getName());
    private static final Duration PAUSE_MIN = Duration.ofMillis(100);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(30);
    /// A node that is starting refuses a few attempts.
    private static final int QUIET_FAILURES = 5;
    /// How long a check of the snapshot stays valid. The follower hears nothing during a check, so the leader may lose its majority. Its
    /// next attempt must then skip the check.
    private static final Duration CHECK_LASTS = Duration.ofSeconds(10);

    private final int group;
    private final Scrubber scrubber;
    private final LongSupplier clock;
    /// In a row, by follower.
    private final Map<Integer, Integer> failures = new ConcurrentHashMap<>();
    private volatile @Nullable Long checkedNanos;

    SnapshotTransfers(int group, Scrubber scrubber, LongSupplier clock) {
        this.group = group;
        this.scrubber = scrubber;
        this.clock = clock;
    }

    /// Precedes the first piece.
    ///
    /// @throws IOException if the snapshot is damaged; the replica then writes another
    void begin() throws IOException {
        Long checked = checkedNanos;
        if (checked == null || clock.getAsLong() - checked > CHECK_LASTS.toNanos()) {
            scrubber.checkSnapshot();
            checkedNanos = clock.getAsLong();
        }
    }

    void succeeded(int follower) {
        failures.remove(follower);
    }

    /// Pauses after an attempt that did not reach the follower, and so cost it nothing.
    void missed(int follower) throws InterruptedIOException {
        failures.remove(follower);
        pause(PAUSE_MIN.multipliedBy(2));
    }

    /// Pauses twice as long as after the last failure.
    void failed(int follower, Exception cause) throws InterruptedIOException {
        checkedNanos = null;
        int count = failures.merge(follower, 1, Integer::sum);
        Duration pause = Comparators.min(PAUSE_MIN.multipliedBy(1L << Math.min(count - 1, Short.SIZE)), PAUSE_MAX);
        LOG.log(count > QUIET_FAILURES ? Level.WARNING : Level.DEBUG, () -> "could not send the snapshot of group " + group + " to node "
                + follower + ", and tries again in " + pause.toSeconds() + " s: " + cause.getMessage());
        pause(pause);
    }

    static void pause(Duration time) throws InterruptedIOException {
        try {
            Thread.sleep(time);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("this node has ceased to lead");
        }
    }
}
