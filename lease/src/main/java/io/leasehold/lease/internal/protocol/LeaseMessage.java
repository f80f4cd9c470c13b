package io.leasehold.lease.internal.protocol;

import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.internal.protocol.ControlCodec.Opcode;
import io.leasehold.lease.internal.protocol.ControlMessage.Acquire;
import io.leasehold.lease.internal.protocol.ControlMessage.Range;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;

/// A request to acquire or to relinquish leases, decoded into fields that the next one overwrites, so that a node allocates nothing for
/// it. [ControlCodec] defines the bytes. Not thread-safe.
public final class LeaseMessage {
    private static final int ACQUIRE_BYTES = 50;
    private static final int RANGE_BYTES = 2 * Long.BYTES;
    private static final LeaseMode[] MODES = LeaseMode.values();

    /// The offsets of the ranges, or the ids of the leases.
    private final long[] firsts = new long[ControlCodec.LEASES_MAX];
    private final long[] lengths = new long[ControlCodec.GRANTS_MAX];
    private int count;

    public long requestId;
    public boolean isRelinquish;
    public boolean namesAllocation;
    public long allocation;
    public int access;
    public LeaseMode mode = LeaseMode.UNCHECKED;
    public long unitNanos;
    public int units;
    public long maxLifeNanos;
    public long patienceNanos;
    public boolean wholeChunk;

    /// The number of leases.
    public int count() {
        return count;
    }

    public long offset(int index) {
        return firsts[index];
    }

    public long lengthBytes(int index) {
        return lengths[index];
    }

    public long lease(int index) {
        return firsts[index];
    }

    /// Takes the fields of an `Acquire`, `AcquireAll` or `AcquireIn`.
    public LeaseMessage set(long id, OptionalLong in, Acquire first, List<Range> others) {
        requestId = id;
        isRelinquish = false;
        namesAllocation = in.isPresent();
        allocation = in.orElse(0);
        access = first.access();
        mode = first.mode();
        unitNanos = first.unitNanos();
        units = first.units();
        maxLifeNanos = first.maxLifeNanos();
        patienceNanos = first.patienceNanos();
        wholeChunk = first.wholeChunk();
        firsts[0] = first.offset();
        lengths[0] = first.lengthBytes();
        for (count = 1; count <= others.size(); count++) {
            firsts[count] = others.get(count - 1).offset();
            lengths[count] = others.get(count - 1).lengthBytes();
        }
        return this;
    }

    /// Takes the fields of a `Relinquish`.
    public LeaseMessage set(long id, List<Long> leases) {
        requestId = id;
        isRelinquish = true;
        for (count = 0; count < leases.size(); count++) {
            firsts[count] = leases.get(count);
        }
        return this;
    }

    /// Decodes the message between the position and the limit of a little-endian buffer.
    ///
    /// @return false if it is another message, or malformed
    public boolean read(ByteBuffer in) {
        int length = in.remaining();
        if (length < ControlCodec.HEADER_BYTES || in.getShort() != ControlCodec.VERSION) {
            return false;
        }
        // The flags that follow the opcode must be 0.
        int opcode = in.getShort();
        if (in.getInt() != length) {
            return false;
        }
        requestId = in.getLong();
        isRelinquish = opcode == Opcode.RELINQUISH;
        namesAllocation = opcode == Opcode.ACQUIRE_IN;
        boolean isRead = isRelinquish ? readLeases(in)
                : (opcode == Opcode.ACQUIRE || opcode == Opcode.ACQUIRE_ALL || namesAllocation) && readAcquire(in)
                        && (opcode == Opcode.ACQUIRE || readRanges(in));
        return isRead && !in.hasRemaining();
    }

    private boolean readLeases(ByteBuffer in) {
        count = readCount(in, ControlCodec.LEASES_MAX, Long.BYTES);
        for (int i = 0; i < count; i++) {
            firsts[i] = in.getLong();
        }
        return count >= 0;
    }

    /// Returns -1 if there are too many elements, or too few bytes for them.
    private static int readCount(ByteBuffer in, int max, int elementBytes) {
        int elements = in.remaining() < Short.BYTES ? Integer.MAX_VALUE : in.getChar();
        return elements <= max && elements * elementBytes <= in.remaining() ? elements : -1;
    }

    private boolean readAcquire(ByteBuffer in) {
        if (in.remaining() < ACQUIRE_BYTES + (namesAllocation ? Long.BYTES : 0)) {
            return false;
        }
        allocation = namesAllocation ? in.getLong() : 0;
        count = 1;
        firsts[0] = in.getLong();
        lengths[0] = in.getLong();
        access = in.getInt();
        boolean hasMode = setMode(in.get());
        unitNanos = in.getLong();
        units = in.getInt();
        maxLifeNanos = in.getLong();
        patienceNanos = in.getLong();
        byte whole = in.get();
        wholeChunk = whole == 1;
        return hasMode && (whole == 0 || whole == 1);
    }

    private boolean setMode(int code) {
        for (LeaseMode known : MODES) {
            if (WireCode.of(known) == code) {
                mode = known;
                return true;
            }
        }
        return false;
    }

    private boolean readRanges(ByteBuffer in) {
        int others = readCount(in, ControlCodec.GRANTS_MAX - 1, RANGE_BYTES);
        for (; count <= others; count++) {
            firsts[count] = in.getLong();
            lengths[count] = in.getLong();
        }
        return others >= 0;
    }
}
