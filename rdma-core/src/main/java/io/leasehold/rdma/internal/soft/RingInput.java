package io.leasehold.rdma.internal.soft;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.BooleanSupplier;

/// The receiving end of a ring of frames in shared memory. Guarded by the send lock of its queue pair, but for [#isEmpty] and the
/// methods about sleeping.
///
/// The peer may write anything anywhere in the ring at any time. So the header of a frame is copied before it is looked at, and
/// only the copy is used; a payload is nothing but bytes that the peer may choose, wherever they go. All that it can bring about
/// is a [ProtocolViolation].
public final class RingInput {
    private static final int MASK = RingFile.RING_BYTES - 1;
    /// So many bytes are given back at once.
    private static final int GIVE_BACK_BYTES = RingOutput.SEGMENT_BYTES / 4;

    private static final int TOUCHED_BYTES_MAX = 512;
    private static final VarHandle WORD = ValueLayout.JAVA_LONG.varHandle();
    private static final VarHandle TAKEN =
            ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "taken", VarHandle.class, RingInput.class, long.class);

    private final long ring;
    private final MemorySegment guardedRing;
    private final long head;
    private final long sleeping;
    private final long timespec;
    private final ByteBuffer header = ByteBuffer.allocate(Frame.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    // Written under the lock alone, released by TAKEN; a volatile store would hold up the stores before it.
    private volatile long taken;
    private long at;
    private long limit;
    private long payloadAddress;
    // Where the second cache line of the next frame begins, if one of the last two had one: a hint. To ask for that line when the first has
    // come is to wait twice; so whoever looks has both come.
    private int reach;
    private boolean wasLong;
    @SuppressWarnings("unused")
    private long touched;

    public RingInput(RingFile file) {
        ring = file.ring(false);
        guardedRing = file.incoming();
        head = file.counters(false) + RingFile.HEAD_AT;
        sleeping = file.counters(false) + RingFile.SLEEPING_AT;
        timespec = file.timespec();
    }

    /// Whether the peer has put nothing that was not taken. For any thread that knows the file to be mapped.
    boolean isEmpty() {
        long next = taken;
        touched = NativeMemory.getLongOnce(ring + (next + reach & MASK));
        return NativeMemory.getLongAcquire(ring + (next & MASK)) == 0;
    }

    /// Whether the peer has put something that was not taken. For any thread at any time: when the file is not mapped any more, the
    /// answer is that it has not.
    boolean seemsToHold() {
        boolean wasInterrupted = Thread.currentThread().isInterrupted();
        boolean holds;
        try {
            long next = taken;
            touched = (long) WORD.getOpaque(guardedRing, next + reach & MASK);
            holds = (long) WORD.getAcquire(guardedRing, next & MASK) != 0;
        } catch (IllegalStateException _) {
            holds = false;
        }
        // Who is just looking when the file is unmapped is interrupted by the JVM, which may throw or not: a caller is not to notice.
        if (!wasInterrupted && !guardedRing.scope().isAlive()) {
            Thread.interrupted();
        }
        return holds;
    }

    /// Bytes ever taken. For any thread.
    long taken() {
        return taken;
    }

    /// Looks what has come in: [#next] goes no further than the frames that were shown together.
    public void begin() throws ProtocolViolation {
        at = taken;
        long first = NativeMemory.getLongAcquire(ring + (at & MASK));
        long length = (first & RingFile.TOGETHER) >>> RingFile.TOGETHER_SHIFT;
        if (length > RingFile.RING_BYTES || length == 0 && first != 0) {
            throw new ProtocolViolation("a ring with " + length + " bytes in it");
        }
        limit = at + length;
        if (length > 0) {
            boolean isLong = length > NativeMemory.CACHE_LINE_BYTES;
            reach = isLong || wasLong ? NativeMemory.CACHE_LINE_BYTES : 0;
            wasLong = isLong;
            touchLines(Math.min(length, TOUCHED_BYTES_MAX));
        }
    }

    /// Has the cache lines of several frames come together, and not one after the other.
    private void touchLines(long bytes) {
        long sum = 0;
        for (long line = 2 * NativeMemory.CACHE_LINE_BYTES; line < bytes; line += NativeMemory.CACHE_LINE_BYTES) {
            sum ^= NativeMemory.getLongOnce(ring + (at + line & MASK));
        }
        touched = sum;
    }

    /// Goes to the next frame and copies its header.
    ///
    /// @return whether there is one
    public boolean next() throws ProtocolViolation {
        while (at != limit) {
            if (at - taken >= GIVE_BACK_BYTES) {
                giveBack();
            }
            int from = (int) at & MASK;
            header.putLong(0, NativeMemory.getLongOnce(ring + from) & ~RingFile.TOGETHER);
            for (int i = Long.BYTES; i < Frame.HEADER_BYTES; i += Long.BYTES) {
                header.putLong(i, NativeMemory.getLongOnce(ring + from + i));
            }
            int type = Frame.type(header, 0);
            int payload = Frame.payload(header, 0);
            int room = (int) Math.min(limit - at, RingFile.RING_BYTES - from);
            if (payload < 0 || payload > room - Frame.HEADER_BYTES) {
                throw new ProtocolViolation("a frame of type " + type + " with " + Integer.toUnsignedString(payload)
                        + " bytes where " + room + " are in the ring");
            }
            at += RingOutput.bytes(payload);
            if (type != RingFile.PADDING) {
                if (payload > RingOutput.SEGMENT_BYTES || payload > 0 && !Frame.mayCarry(type)) {
                    throw new ProtocolViolation("a frame of type " + type + " with " + payload + " bytes");
                }
                payloadAddress = ring + from + Frame.HEADER_BYTES;
                return true;
            }
        }
        return false;
    }

    /// The header of the frame, at its start.
    public ByteBuffer header() {
        return header;
    }

    /// Where its payload lies, for as long as [#next] is not called.
    public long payloadAddress() {
        return payloadAddress;
    }

    /// Lets the peer have the room of the frames before the current one, or of all if [#next] found no more.
    public void giveBack() {
        if (at != taken) {
            TAKEN.setRelease(this, at);
            NativeMemory.putLongRelease(head, at);
        }
    }

    /// Sleeps until the peer puts something or [#wake] is called, at most for `nanos`; not at all if `mayRest` denies it once the
    /// peer has been told.
    void sleep(long nanos, BooleanSupplier mayRest) {
        NativeMemory.putInt(sleeping, 1);
        VarHandle.fullFence();
        if (isEmpty() && mayRest.getAsBoolean()) {
            Futex.await(sleeping, 1, nanos, timespec);
        }
        NativeMemory.putInt(sleeping, 0);
    }

    /// Sleeps until [#wake] is called or `nanos` have passed, without telling the peer.
    void nap(long nanos) {
        Futex.await(sleeping, 0, nanos, timespec);
    }

    /// Wakes the thread of this end.
    void wake() {
        NativeMemory.putInt(sleeping, 0);
        Futex.wake(sleeping);
    }
}
