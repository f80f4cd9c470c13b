package io.leasehold.lease.internal.names;

import com.google.common.math.LongMath;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Holds the rules of an unreplicated lock that both its clients and its node follow.
public final class LockCells {
    /// A lock has two cells.
    public static final int CELL_BYTES = ReservedNames.LOCK_BYTES / 2;
    /// The term of a hold in the machine, unless the client asks for another. A node grants it whatever its longest lease is.
    public static final int USUAL_TERM_MILLIS = 4500;
    /// What a node waits out if it knows of no longer term. It covers the usual one, a lease of a cell, and the 250 ms in which clients may
    /// still begin a hold at a discarded node.
    public static final int ASSUMED_TERM_MILLIS = 6250;
    private static final int NAME_BYTES_MAX = 255;
    /// A client raises a token by so much without the consent of the node's clock.
    private static final long STEP_MICROS = TimeUnit.SECONDS.toMicros(1);

    private LockCells() {
    }

    /// Whether the machine of holds takes a lock of this name. Its memory must be possible.
    public static boolean fitsMachine(String lock, boolean isOfCluster) {
        String name = ReservedNames.LOCK_PREFIX + lock;
        return name.getBytes(StandardCharsets.UTF_8).length <= (isOfCluster ? ReservedNames.CLUSTER_NAME_BYTES_MAX : NAME_BYTES_MAX);
    }

    /// The token of a hold that begins now, by the wall clocks of client and node.
    ///
    /// Tokens that one wrong clock has pushed into the future would go back when the node restarts. So a long step needs the consent of the
    /// node's clock, unless the node has no token yet to go on from.
    public static long nextToken(long last, long clientMicros, LongSupplier nodeMicros) {
        boolean isShort = last == 0 || LongMath.saturatedSubtract(clientMicros, last) < STEP_MICROS;
        return Math.max(last + 1, isShort ? clientMicros : Math.min(clientMicros, nodeMicros.getAsLong()));
    }
}
