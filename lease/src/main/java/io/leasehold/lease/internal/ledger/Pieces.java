package io.leasehold.lease.internal.ledger;

import com.google.common.primitives.Bytes;
import java.util.Arrays;

/// Bytes that stay on the Java heap for long, in arrays that are too short for a collector to round up. Immutable.
public sealed interface Pieces {
    Pieces NONE = new Whole(new byte[0]);
    /// With its header a piece has 16 KiB, so pieces fill a region of G1.
    int PIECE_BYTES = (16 << 10) - 16;

    /// Takes over `bytes`, which must not change.
    static Pieces of(byte[] bytes) {
        if (bytes.length <= PIECE_BYTES) {
            return bytes.length == 0 ? NONE : new Whole(bytes);
        }
        return copyOf(bytes, 0, bytes.length);
    }

    static Pieces copyOf(byte[] bytes, int at, int length) {
        if (length <= PIECE_BYTES) {
            return of(Arrays.copyOfRange(bytes, at, at + length));
        }
        byte[][] parts = new byte[Math.ceilDiv(length, PIECE_BYTES)][];
        Arrays.setAll(parts, i -> Arrays.copyOfRange(bytes, at + i * PIECE_BYTES, at + Math.min(length, (i + 1) * PIECE_BYTES)));
        return new Cut(parts, length);
    }

    int length();

    /// The bytes in one array, which the caller must not change.
    byte[] joined();

    @SuppressWarnings("ArrayRecordComponent") // No code compares pieces.
    record Whole(byte[] joined) implements Pieces {
        @Override
        public int length() {
            return joined.length;
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // No code compares pieces.
    record Cut(byte[][] parts, int length) implements Pieces {
        @Override
        public byte[] joined() {
            return Bytes.concat(parts);
        }
    }
}
