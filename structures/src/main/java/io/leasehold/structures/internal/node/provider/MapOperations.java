package io.leasehold.structures.internal.node.provider;

import com.dynatrace.hash4j.hashing.Hashing;
import com.google.common.primitives.Ints;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.map.ChangeKind;
import io.leasehold.structures.internal.protocol.map.MapProtocol;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// Steps through the operations of a call by [MapProtocol], and leaves their keys and values in its array. Not thread-safe.
final class MapOperations {
    private static final ChangeKind[] KINDS = MapProtocol.KINDS.toArray(ChangeKind[]::new);
    private static final byte[] NO_SOURCE = {};

    byte[] source = NO_SOURCE;
    /// Where the next operation begins.
    int position;
    private int limit;

    // The operation at hand.
    ChangeKind kind = ChangeKind.GET;
    int keyAt;
    int keyBytes;
    int valueAt;
    int valueBytes;
    int expectedAt;
    int expectedBytes;

    void begin(ByteBuffer operations) {
        source = StructureCalls.arrayOf(operations);
        position = operations.position();
        limit = operations.limit();
    }

    /// Lets go of the array, whose stream may end.
    void end() {
        source = NO_SOURCE;
    }

    /// Moves on to the next operation.
    ///
    /// @throws BufferUnderflowException if that is cut short, or of no known kind
    void next() {
        if (limit - position < MapProtocol.OPERATION_BYTES || source[position] < 0 || source[position] >= KINDS.length) {
            throw new BufferUnderflowException();
        }
        kind = KINDS[source[position]];
        keyAt = position + 1 + Long.BYTES + Integer.BYTES;
        keyBytes = lengthBefore(keyAt);
        valueAt = keyAt + keyBytes + Integer.BYTES;
        valueBytes = lengthBefore(valueAt);
        expectedAt = valueAt + valueBytes + (kind.compares() ? Integer.BYTES : 0);
        expectedBytes = kind.compares() ? lengthBefore(expectedAt) : 0;
        position = expectedAt + expectedBytes;
    }

    private int lengthBefore(int at) {
        int length = at <= limit ? intAt(at - Integer.BYTES) : -1;
        if (length < 0 || length > limit - at) {
            throw new BufferUnderflowException();
        }
        return length;
    }

    private int intAt(int at) {
        return Ints.fromBytes(source[at], source[at + 1], source[at + 2], source[at + 3]);
    }

    long lifeNanos() {
        int at = keyAt - Integer.BYTES - Long.BYTES;
        return ((long) intAt(at) << Integer.SIZE) | Integer.toUnsignedLong(intAt(at + Integer.BYTES));
    }

    /// A hash of the expected value.
    long expectation() {
        return Hashing.xxh3_64().hashBytesToLong(source, expectedAt, expectedBytes);
    }

    boolean expects(byte[] value, int from, int to) {
        return Arrays.equals(value, from, to, source, expectedAt, expectedAt + expectedBytes);
    }
}
