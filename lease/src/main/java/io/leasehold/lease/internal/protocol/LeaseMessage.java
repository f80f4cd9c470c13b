package io.leasehold.lease.internal.protocol;

import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.internal.protocol.ControlMessage.Acquire;
import io.leasehold.lease.internal.protocol.ControlMessage.AcquireAll;
import io.leasehold.lease.internal.protocol.ControlMessage.AcquireIn;
import io.leasehold.lease.internal.protocol.ControlMessage.Exchange;
import io.leasehold.lease.internal.protocol.ControlMessage.Range;
import io.leasehold.lease.internal.protocol.ControlMessage.Relinquish;
import io.leasehold.lease.internal.protocol.ControlMessage.Request;
import java.nio.ByteBuffer;
import java.util.List;

/// A request to relinquish leases, to acquire some, or both. It is decoded into fields that the next one overwrites, so a node
/// allocates nothing for it. [ControlCodec] defines the bytes. Not thread-safe.
public final class LeaseMessage {
    private static final int ACQUIRE_BYTES = 50;
    private static final int RANGE_BYTES = 2 * Long.BYTES;
    private static final int WISH_BYTES = RANGE_BYTES + Integer.BYTES + 1;
    private static final LeaseMode[] MODES = LeaseMode.values();

    private final long[] released = new long[ControlCodec.LEASES_MAX];
    private int releasedCount;
    private final long[] offsets = new long[ControlCodec.GRANTS_MAX];
    private final long[] lengths = new long[ControlCodec.GRANTS_MAX];
    private final int[] accesses = new int[ControlCodec.GRANTS_MAX];
    private final LeaseMode[] modes = new LeaseMode[ControlCodec.GRANTS_MAX];
    private int count;

    public long requestId;
    // What all leases that it asks for have in common.
    public boolean namesAllocation;
    public long allocation;
    public long unitNanos;
    public int units;
    public long maxLifeNanos;
    public long patienceNanos;
    public boolean wholeChunk;

    /// The number of leases that it relinquishes.
    public int releasedCount() {
        return releasedCount;
    }

    public long released(int index) {
        return released[index];
    }

    /// The number of leases that it asks for.
    public int count() {
        return count;
    }

    public long offset(int index) {
        return offsets[index];
    }

    public long lengthBytes(int index) {
        return lengths[index];
    }

    public int access(int index) {
        return accesses[index];
    }

    public LeaseMode mode(int index) {
        return modes[index];
    }

    /// Takes the fields of a decoded request, and returns false if it is of another kind.
    public boolean set(long id, Request request) {
        requestId = id;
        releasedCount = 0;
        count = 0;
        namesAllocation = false;
        switch (request) {
            case Relinquish(List<Long> leases) -> setReleased(leases);
            case Acquire only -> set(only, List.of());
            case AcquireAll(Acquire first, List<Range> others) -> set(first, others);
            case AcquireIn in -> {
                namesAllocation = true;
                allocation = in.allocation();
                set(in.first(), in.others());
            }
            case Exchange exchange -> {
                setReleased(exchange.released());
                allocation = exchange.allocation();
                namesAllocation = allocation != 0;
                set(exchange.first(), List.of());
                exchange.others().forEach(wish -> add(wish.offset(), wish.lengthBytes(), wish.access(), wish.mode()));
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    private void setReleased(List<Long> leases) {
        leases.forEach(lease -> released[releasedCount++] = lease);
    }

    private void set(Acquire first, List<Range> others) {
        unitNanos = first.unitNanos();
        units = first.units();
        maxLifeNanos = first.maxLifeNanos();
        patienceNanos = first.patienceNanos();
        wholeChunk = first.wholeChunk();
        add(first.offset(), first.lengthBytes(), first.access(), first.mode());
        others.forEach(range -> add(range.offset(), range.lengthBytes(), first.access(), first.mode()));
    }

    private void add(long offset, long lengthBytes, int access, LeaseMode mode) {
        offsets[count] = offset;
        lengths[count] = lengthBytes;
        accesses[count] = access;
        modes[count++] = mode;
    }

    /// Decodes the message between the position and the limit of a little-endian buffer.
    ///
    /// @return false if it is of another kind, or malformed
    public boolean read(ByteBuffer in) {
        int length = in.remaining();
        if (length < ControlCodec.HEADER_BYTES || in.getShort() != ControlCodec.VERSION) {
            return false;
        }
        // With the flags that follow it, which must be 0.
        int opcode = in.getShort();
        if (in.getInt() != length) {
            return false;
        }
        requestId = in.getLong();
        releasedCount = 0;
        count = 0;
        namesAllocation = false;
        boolean isRead = switch (opcode) {
            case Opcode.RELINQUISH -> readReleased(in, ControlCodec.LEASES_MAX);
            case Opcode.ACQUIRE -> readAcquire(in);
            case Opcode.ACQUIRE_ALL -> readAcquire(in) && readRanges(in);
            case Opcode.ACQUIRE_IN -> readAllocation(in, true) && readAcquire(in) && readRanges(in);
            case Opcode.EXCHANGE ->
                    readReleased(in, ControlCodec.RELEASED_MAX) && readAllocation(in, false) && readAcquire(in) && readWishes(in);
            default -> false;
        };
        return isRead && !in.hasRemaining();
    }

    /// Returns -1 if there are too many elements, or too few bytes for them.
    private static int readCount(ByteBuffer in, int max, int elementBytes) {
        int elements = in.remaining() < Short.BYTES ? Integer.MAX_VALUE : in.getChar();
        return elements <= max && elements * elementBytes <= in.remaining() ? elements : -1;
    }

    private boolean readReleased(ByteBuffer in, int max) {
        int leases = readCount(in, max, Long.BYTES);
        while (releasedCount < leases) {
            released[releasedCount++] = in.getLong();
        }
        return leases >= 0;
    }

    private boolean readAllocation(ByteBuffer in, boolean isRequired) {
        if (in.remaining() < Long.BYTES) {
            return false;
        }
        allocation = in.getLong();
        namesAllocation = isRequired || allocation != 0;
        return true;
    }

    private boolean readAcquire(ByteBuffer in) {
        if (in.remaining() < ACQUIRE_BYTES || !readWish(in)) {
            return false;
        }
        unitNanos = in.getLong();
        units = in.getInt();
        maxLifeNanos = in.getLong();
        patienceNanos = in.getLong();
        byte whole = in.get();
        wholeChunk = whole == 1;
        return whole == 0 || whole == 1;
    }

    private boolean readRanges(ByteBuffer in) {
        int others = readCount(in, ControlCodec.GRANTS_MAX - 1, RANGE_BYTES);
        for (int i = 0; i < others; i++) {
            add(in.getLong(), in.getLong(), accesses[0], modes[0]);
        }
        return others >= 0;
    }

    private boolean readWishes(ByteBuffer in) {
        int left = readCount(in, ControlCodec.GRANTS_MAX - 1, WISH_BYTES);
        while (left > 0 && readWish(in)) {
            left--;
        }
        return left == 0;
    }

    private boolean readWish(ByteBuffer in) {
        long offset = in.getLong();
        long lengthBytes = in.getLong();
        int access = in.getInt();
        int code = in.get();
        for (LeaseMode mode : MODES) {
            if (WireCode.of(mode) == code) {
                add(offset, lengthBytes, access, mode);
                return true;
            }
        }
        return false;
    }
}
