package io.leasehold.structures.internal.object;

import java.nio.ByteBuffer;
import java.util.Arrays;

/// Holds the permits that one key has been granted, as `(micros:i64 permits:i32)*` with the oldest first. Immutable.
///
/// Grants within one slot of the period share an entry, which has the time of the last. That bounds the entries, and lets a permit count
/// for up to a slot too long, but never too briefly.
final class Grants {
    static final int ENTRY_BYTES = Long.BYTES + Integer.BYTES;
    /// This belongs to the format of a log.
    private static final int SLOTS = 64;

    private final ByteBuffer entries;
    private final long nowMicros;
    private final long periodMicros;
    /// Where those begin that still count.
    private final int start;

    Grants(byte[] bytes, long nowMicros, long periodMicros) {
        entries = ByteBuffer.wrap(bytes);
        this.nowMicros = nowMicros;
        this.periodMicros = periodMicros;
        int at = 0;
        while (at < bytes.length && microsLeft(at) <= 0) {
            at += ENTRY_BYTES;
        }
        start = at;
    }

    private long microsLeft(int at) {
        return entries.getLong(at) + periodMicros - nowMicros;
    }

    private int permitsAt(int at) {
        return entries.getInt(at + Long.BYTES);
    }

    /// The permits that count.
    long used() {
        long sum = 0;
        for (int at = start; at < entries.limit(); at += ENTRY_BYTES) {
            sum += permitsAt(at);
        }
        return sum;
    }

    /// How long it takes until so many permits count no more, which must be 1 to [#used].
    long microsUntilFree(long permits) {
        int at = start;
        for (long freed = permitsAt(at); freed < permits; freed += permitsAt(at)) {
            at += ENTRY_BYTES;
        }
        return microsLeft(at);
    }

    /// The entries after a further grant, which must fit the rate.
    ///
    /// @param mayGrow false if they must get no longer, which needs an entry
    byte[] plus(int permits, boolean mayGrow) {
        int end = entries.limit();
        int last = end - ENTRY_BYTES;
        long slotMicros = Math.ceilDiv(periodMicros, SLOTS);
        boolean shares = start < end && (entries.getLong(last) / slotMicros == nowMicros / slotMicros || (!mayGrow && start == 0)
                || end - start > SLOTS * ENTRY_BYTES);
        byte[] next = Arrays.copyOfRange(entries.array(), start, shares ? end : end + ENTRY_BYTES);
        ByteBuffer.wrap(next).position(next.length - ENTRY_BYTES).putLong(nowMicros).putInt(permits + (shares ? permitsAt(last) : 0));
        return next;
    }
}
