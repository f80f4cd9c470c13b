package io.leasehold.lease.internal.names;

import com.google.common.math.LongMath;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Holds the rules of an unreplicated lock that both its clients and its node follow.
public final class LockCells {
    /// A lock has two cells.
    public static final int CELL_BYTES = ReservedNames.LOCK_BYTES / 2;
    /// A client raises a token by so much without the consent of the node's clock.
    private static final long STEP_MICROS = TimeUnit.SECONDS.toMicros(1);

    private LockCells() {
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
