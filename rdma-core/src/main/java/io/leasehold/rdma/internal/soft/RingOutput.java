package io.leasehold.rdma.internal.soft;

import java.lang.invoke.VarHandle;

/// The sending end of a ring of frames in shared memory. Guarded by the send lock of its queue pair.
///
/// Frames are put one after the other and become visible together, by one release store of what the first of them begins with, in
/// [#show]; behind the last is a word of zero by then. So a frame and the news of it travel in one cache line. That the answers fit
/// is a matter of these numbers; what they leave over is for padding, headers and a few frames without payload.
public final class RingOutput implements FrameOutput {
    /// The longest payload.
    static final int SEGMENT_BYTES = 1 << 14;
    /// How many bytes of READs may be on the way in one direction.
    static final int READ_WINDOW = 3 * SEGMENT_BYTES;
    /// How far requests may fill the ring: two whole segments.
    static final int REQUEST_ROOM = 2 * (SEGMENT_BYTES + RingFile.FRAME_ALIGNMENT);
    /// So many bytes are shown to the peer at once: it begins with the first frames while the next ones are put.
    private static final int EAGER_BYTES = 1 << 8;
    /// What a frame with a short payload takes.
    private static final int CLAIMED_BYTES = 2 * NativeMemory.CACHE_LINE_BYTES;
    /// How far all frames may fill the ring: there is always a word of zero behind them.
    private static final int ROOM = RingFile.RING_BYTES - RingFile.FRAME_ALIGNMENT;
    private static final int MASK = RingFile.RING_BYTES - 1;

    private final long ring;
    private final long head;
    private final long sleeping;
    private long end;
    // Up to where a peer that looks sees frames, and one that may have slept.
    private long shown;
    private long published;
    // What the frame at `shown` is to begin with.
    private long withheld;
    private long taken;
    private boolean lied;

    public RingOutput(RingFile file) {
        ring = file.ring(true);
        head = file.counters(true) + RingFile.HEAD_AT;
        sleeping = file.counters(true) + RingFile.SLEEPING_AT;
    }

    /// The bytes that a frame takes.
    static int bytes(int payload) {
        return Frame.HEADER_BYTES + payload + RingFile.FRAME_ALIGNMENT - 1 & -RingFile.FRAME_ALIGNMENT;
    }

    /// How much the peer has taken, as far as that was needed to know.
    long taken() {
        return taken;
    }

    /// Whether the peer claimed to have taken what was never put, or to have put it back.
    boolean wasLiedTo() {
        return lied;
    }

    @Override
    public int segmentBytes() {
        return SEGMENT_BYTES;
    }

    @Override
    public int readWindow() {
        return READ_WINDOW;
    }

    @Override
    public boolean hasRoomForRequest(int payload) {
        return hasRoom(bytes(payload), REQUEST_ROOM);
    }

    private boolean hasRoom(int bytes, int limit) {
        if (end + bytes - taken <= limit) {
            return true;
        }
        long now = NativeMemory.getLongAcquire(head);
        if (now < taken || now > shown) {
            lied = true;
            return false;
        }
        taken = now;
        return end + bytes - taken <= limit;
    }

    @Override
    public int reserve(int payload) {
        int bytes = bytes(payload);
        int at = (int) end & MASK;
        int rest = RingFile.RING_BYTES - at;
        if (bytes <= rest) {
            return hasRoom(bytes, ROOM) ? at : -1;
        }
        if (!hasRoom(rest + bytes, ROOM)) {
            return -1;
        }
        begin(RingFile.PADDING, rest - Frame.HEADER_BYTES);
        end += rest;
        return 0;
    }

    /// Writes what the next frame begins with, by which the peer tells that it is there; not yet that of the first which is not shown.
    private void begin(int type, int payload) {
        long word = (long) payload << Integer.SIZE | type;
        if (end == shown) {
            withheld = word;
        } else {
            NativeMemory.putLong(ring + (end & MASK), word);
        }
    }

    @Override
    public long payloadAddress(int at) {
        return ring + at + Frame.HEADER_BYTES;
    }

    @Override
    public void commit(int at, int type, int payload, int sequence, int key, long target, long first, long second) {
        long frame = ring + at;
        begin(type, payload);
        NativeMemory.putLong(frame + Frame.SEQUENCE_AT, (long) key << Integer.SIZE | sequence & 0xffff_ffffL);
        NativeMemory.putLong(frame + Frame.ADDRESS_AT, target);
        NativeMemory.putLong(frame + Frame.FIRST_AT, first);
        NativeMemory.putLong(frame + Frame.SECOND_AT, second);
        end += bytes(payload);
        if (end - shown >= EAGER_BYTES) {
            show();
        }
    }

    /// Lets a peer that looks see what was put. A peer that sleeps may go on sleeping: [#publish] follows.
    void show() {
        if (end != shown) {
            NativeMemory.putLong(ring + (end & MASK), 0);
            NativeMemory.putLongRelease(ring + (shown & MASK), withheld | end - shown << RingFile.TOGETHER_SHIFT);
            shown = end;
        }
    }

    /// Writes to where the next frame goes on after its first cache line, which the peer looks at, if there is room for one: so the
    /// lines, which the peer had last, are here by the time that it is put, and come while there is nothing to do but to wait for the
    /// peer.
    private void claimNext() {
        if (end + CLAIMED_BYTES - taken <= ROOM) {
            for (int i = NativeMemory.CACHE_LINE_BYTES; i <= CLAIMED_BYTES; i += NativeMemory.CACHE_LINE_BYTES) {
                NativeMemory.putLongRelease(ring + (end + i & MASK), 0);
            }
        }
    }

    /// Shows the peer what was put, and wakes it if it said that it sleeps.
    void publish() {
        if (end == published) {
            return;
        }
        published = end;
        show();
        claimNext();
        // Either this store is seen by a peer that looks once more before it sleeps, or its sleep is seen here.
        VarHandle.fullFence();
        if (NativeMemory.getInt(sleeping) != 0) {
            NativeMemory.putInt(sleeping, 0);
            Futex.wake(sleeping);
        }
    }
}
