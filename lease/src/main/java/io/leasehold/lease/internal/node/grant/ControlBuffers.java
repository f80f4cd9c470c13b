package io.leasehold.lease.internal.node.grant;

import static io.leasehold.lease.internal.protocol.ControlCodec.MESSAGE_BYTES;
import static io.leasehold.lease.internal.protocol.ControlCodec.RECEIVES;

import io.leasehold.lease.internal.protocol.ControlCodec;
import io.leasehold.lease.internal.protocol.ControlCodec.Frame;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.SendBatch;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.EnumSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The message buffers of a [ControlConnection]. Not thread-safe.
///
/// Most clients make a few requests at a time and get short replies, so the buffers begin at a fifth of their full size. They grow once.
///
/// ```
///  first = FIRST_RECEIVES messages | room to encode a reply | SENDS short replies
///  rest  = the other receives      | SENDS messages
/// ```
final class ControlBuffers {
    static final int SENDS = 32;
    /// Heartbeats need longer to fill these than a request may take.
    static final int FIRST_RECEIVES = 16;
    private static final int SHORT_BYTES = 256;
    private static final long ENCODING_AT = (long) FIRST_RECEIVES * MESSAGE_BYTES;
    private static final long SHORT_SENDS_AT = ENCODING_AT + MESSAGE_BYTES;
    private static final long SENDS_AT = (long) (RECEIVES - FIRST_RECEIVES) * MESSAGE_BYTES;

    private final ProtectionDomain domain;
    private final Arena arena = Arena.ofShared();
    private final MemoryRegion first;
    private @Nullable MemoryRegion rest;

    ControlBuffers(ProtectionDomain domain) {
        this.domain = domain;
        try {
            first = allocate(SHORT_SENDS_AT + SENDS * SHORT_BYTES);
        } catch (RuntimeException | Error e) {
            arena.close();
            throw e;
        }
    }

    private MemoryRegion allocate(long bytes) {
        return domain.register(arena.allocate(bytes, MESSAGE_BYTES), EnumSet.of(AccessFlag.LOCAL_WRITE));
    }

    /// How many receives have a buffer.
    int receives() {
        return rest == null ? FIRST_RECEIVES : RECEIVES;
    }

    /// Gives the buffers their full size, and returns the part that this adds.
    MemoryRegion grow() {
        if (rest == null) {
            rest = allocate(SENDS_AT + SENDS * MESSAGE_BYTES);
        }
        return rest;
    }

    PostStatus postReceive(QueuePair queuePair, long id, int slot) {
        return queuePair.postReceive(id, regionOf(slot), offsetOf(slot), MESSAGE_BYTES);
    }

    Frame decode(int slot, int lengthBytes) throws MalformedMessageException {
        return ControlCodec.decode(regionOf(slot).memory().asSlice(offsetOf(slot), lengthBytes));
    }

    private MemoryRegion regionOf(int slot) {
        return slot < FIRST_RECEIVES ? first : Objects.requireNonNull(rest);
    }

    private static long offsetOf(int slot) {
        return (long) (slot < FIRST_RECEIVES ? slot : slot - FIRST_RECEIVES) * MESSAGE_BYTES;
    }

    /// Encodes `reply` into the send buffer `index`, and adds it to `batch`.
    void send(SendBatch batch, long id, int index, Frame reply) {
        if (rest == null) {
            int length = encode(reply, first, ENCODING_AT);
            if (length <= SHORT_BYTES) {
                long offset = SHORT_SENDS_AT + (long) index * SHORT_BYTES;
                MemorySegment.copy(first.memory(), ENCODING_AT, first.memory(), offset, length);
                batch.send(id, first, offset, length);
                return;
            }
        }
        MemoryRegion region = grow();
        long offset = SENDS_AT + (long) index * MESSAGE_BYTES;
        batch.send(id, region, offset, encode(reply, region, offset));
    }

    private static int encode(Frame frame, MemoryRegion region, long offset) {
        return ControlCodec.encode(frame.requestId(), frame.message(), region.memory().asSlice(offset, MESSAGE_BYTES));
    }

    /// Frees them. The queue pair must be closed.
    void close() {
        first.close();
        if (rest != null) {
            rest.close();
        }
        arena.close();
    }
}
