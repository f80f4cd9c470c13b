package io.leasehold.lease.internal.node.grant;

import static io.leasehold.lease.internal.protocol.ControlCodec.MESSAGE_BYTES;
import static io.leasehold.lease.internal.protocol.ControlCodec.RECEIVES;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.SendBatch;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.EnumSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The message buffers of a [ControlConnection]. Not thread-safe.
///
/// Most clients make a few requests at a time and get short replies, so the buffers begin at a fifth of their full size. They grow once.
///
/// ```
///  first = FIRST_RECEIVES messages | SENDS short replies
///  rest  = the other receives      | SENDS messages
/// ```
final class ControlBuffers {
    static final int SENDS = 32;
    /// Heartbeats need longer to fill these than a request may take.
    static final int FIRST_RECEIVES = 16;
    private static final int SHORT_BYTES = 256;
    private static final long SHORT_SENDS_AT = (long) FIRST_RECEIVES * MESSAGE_BYTES;
    private static final long SENDS_AT = (long) (RECEIVES - FIRST_RECEIVES) * MESSAGE_BYTES;

    private final ProtectionDomain domain;
    private final Arena arena = Arena.ofShared();
    private final MemoryRegion first;
    private @Nullable MemoryRegion rest;
    // Where the last reply lies.
    private boolean isLastShort;
    private long lastOffset;
    private int lastLength;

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

    void copyReceived(int slot, int lengthBytes, byte[] into) {
        MemorySegment.copy(regionOf(slot).memory(), ValueLayout.JAVA_BYTE, offsetOf(slot), into, 0, lengthBytes);
    }

    private MemoryRegion regionOf(int slot) {
        return slot < FIRST_RECEIVES ? first : Objects.requireNonNull(rest);
    }

    private static long offsetOf(int slot) {
        return (long) (slot < FIRST_RECEIVES ? slot : slot - FIRST_RECEIVES) * MESSAGE_BYTES;
    }

    /// Copies a reply into the send buffer `index`, and adds it to `batch`.
    void send(SendBatch batch, long id, int index, byte[] reply, int length) {
        isLastShort = length <= SHORT_BYTES;
        lastOffset = isLastShort ? SHORT_SENDS_AT + (long) index * SHORT_BYTES : SENDS_AT + (long) index * MESSAGE_BYTES;
        lastLength = length;
        MemoryRegion region = isLastShort ? first : grow();
        MemorySegment.copy(reply, 0, region.memory(), ValueLayout.JAVA_BYTE, lastOffset, length);
        batch.send(id, region, lastOffset, length);
    }

    byte[] lastReply() {
        return (isLastShort ? first : grow()).memory().asSlice(lastOffset, lastLength).toArray(ValueLayout.JAVA_BYTE);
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
