package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.QueuePairState;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.WorkCompletion;
import io.leasehold.rdma.internal.soft.Frame;
import io.leasehold.rdma.internal.soft.FrameOutput;
import io.leasehold.rdma.internal.soft.FrameRequester;
import io.leasehold.rdma.internal.soft.FrameResponder;
import io.leasehold.rdma.internal.soft.LocalWire;
import io.leasehold.rdma.internal.soft.NativeMemory;
import io.leasehold.rdma.internal.soft.RingDirectory;
import io.leasehold.rdma.internal.soft.RingFile;
import io.leasehold.rdma.internal.soft.RingInput;
import io.leasehold.rdma.internal.soft.RingOutput;
import io.leasehold.rdma.internal.soft.SoftQueuePair;
import io.leasehold.rdma.internal.soft.SoftSendBatch;
import io.leasehold.rdma.internal.soft.TcpOutput;
import io.leasehold.rdma.internal.soft.WorkQueues;
import io.leasehold.rdma.internal.soft.WorkRequests;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;

/// Has a queue pair take in frames without a network: they may touch what their key opens, and nothing else.
///
/// A key of 0 in a frame stands for that of the region, and its address then counts from there, so that an input means the same in
/// each run. Requests of the queue pair's own are on the way, so that answers can be right. For one thread.
final class FrameTrial {
    private static final int REGION_BYTES = 4096;
    private static final int GUARD_BYTES = 4096;
    private static final byte GUARD = 0x5a;
    private static final MemorySegment NOTHING = MemorySegment.ofArray(new byte[RingFile.RING_BYTES]);

    private final MemorySegment memory = Arena.global().allocate(GUARD_BYTES + REGION_BYTES + GUARD_BYTES, 4096).fill(GUARD);
    private final CompletionQueue completions;
    private final MemoryRegion region;
    private final MemoryRegion local;
    private final SoftQueuePair own;
    private final SoftQueuePair other;
    private final RingFile file;
    private final ByteBuffer input = TcpOutput.allocate(1 << 16);
    private final long inputAddress = MemorySegment.ofBuffer(input).address();
    private final WorkCompletion completion = new WorkCompletion();

    FrameTrial() {
        RdmaDevice device = RdmaDevice.open(DeviceOptions.soft().withLinks(Link.LOCAL));
        ProtectionDomain domain = device.allocateProtectionDomain();
        completions = device.createCompletionQueue(1024);
        region = domain.register(memory.asSlice(GUARD_BYTES, REGION_BYTES), EnumSet.allOf(AccessFlag.class));
        local = domain.register(Arena.global().allocate(REGION_BYTES, 64), EnumSet.allOf(AccessFlag.class));
        QueuePairOptions options = QueuePairOptions.of(completions, completions).withDepth(16, 16);
        own = (SoftQueuePair) domain.createQueuePair(options);
        other = (SoftQueuePair) domain.createQueuePair(options);
        try {
            file = RingDirectory.open(Path.of("/dev/shm")).create();
            file.unlink();
        } catch (IOException e) {
            throw new UncheckedIOException("no shared memory to try frames in", e);
        }
    }

    /// One right frame of each kind that is a request, and one of each that is an answer.
    static List<byte[]> seeds() {
        return List.of(frame(WorkRequests.READ, 0, 0, 0, 64), frame(WorkRequests.WRITE, 16, 0, 64, 16),
                frame(WorkRequests.COMPARE_AND_SWAP, 0, 0, 8, 0), frame(WorkRequests.SEND, 16, 0, 0, 16),
                frame(Frame.DATA, 64, 0, 0, 0), frame(Frame.ACKNOWLEDGE, 0, 0, 0, 0), frame(Frame.REFUSE, 0, 0, 0, 0),
                frame(Frame.PREVIOUS, 0, 2, 0, 7), frame(Frame.NOT_READY, 0, 3, 0, 0),
                frame(Frame.GATHER, 2 * Frame.GATHER_BYTES, 0, 0, 64), frame(Frame.GATHERED, 2 * 64, 0, 0, 2));
    }

    private static byte[] frame(int type, int payload, int sequence, long address, long first) {
        ByteBuffer bytes = TcpOutput.allocate(Frame.HEADER_BYTES + payload);
        Frame.put(bytes, 0, type, payload, sequence, 0, address, first, 0);
        byte[] array = new byte[bytes.capacity()];
        bytes.get(0, array);
        return array;
    }

    /// What takes frames in.
    private interface Source {
        void takeInto(FrameRequester requester, FrameResponder responder) throws IOException;
    }

    /// Takes in what came by TCP.
    void frames(byte[] bytes) {
        int length = Math.min(bytes.length, input.capacity());
        input.clear().put(bytes, 0, length);
        run(new TcpOutput(), (requester, responder) -> {
            int at = 0;
            while (length - at >= Frame.HEADER_BYTES) {
                int payload = Frame.payload(input, at);
                if (payload < 0 || payload > Frame.SEGMENT_BYTES || length - at - Frame.HEADER_BYTES < payload) {
                    return;
                }
                if (!take(requester, responder, input, at, payload, inputAddress + at + Frame.HEADER_BYTES)) {
                    return;
                }
                at += Frame.HEADER_BYTES + payload;
            }
        });
    }

    /// Takes in what lies in the ring of a peer that writes there as it likes, but for how long it says that all of it is.
    void ring(byte[] bytes) {
        int length = Math.min(bytes.length, RingFile.RING_BYTES);
        NativeMemory.copyIn(MemorySegment.ofArray(bytes), 0, file.ring(false), length);
        long together = length + RingFile.FRAME_ALIGNMENT - 1 & -RingFile.FRAME_ALIGNMENT;
        long first = NativeMemory.getLong(file.ring(false)) & ~RingFile.TOGETHER;
        NativeMemory.putLong(file.ring(false), first | together << RingFile.TOGETHER_SHIFT);
        NativeMemory.putLong(file.counters(true) + RingFile.HEAD_AT, 0);
        run(new RingOutput(file), (requester, responder) -> {
            RingInput frames = new RingInput(file);
            frames.begin();
            while (frames.next()) {
                ByteBuffer header = frames.header();
                if (!take(requester, responder, header, 0, Frame.payload(header, 0), frames.payloadAddress())) {
                    return;
                }
            }
            frames.giveBack();
        });
        NativeMemory.copyIn(NOTHING, 0, file.ring(false), length);
    }

    private void run(FrameOutput output, Source source) {
        WorkQueues queues = own.queues();
        queues.join(LocalWire.between(queues, other.queues()), other.identity(), QueuePairState.RESET, QueuePairState.RTS);
        queues.postReceive(1, local, 0, 64);
        FrameRequester requester = new FrameRequester(queues, output);
        FrameResponder responder = new FrameResponder(queues, output);
        queues.sendLock().lock();
        try {
            post(queues, requester);
            source.takeInto(requester, responder);
        } catch (IOException e) {
            // The connection ends.
        } finally {
            requester.rest();
            responder.rest();
            queues.sendLock().unlock();
        }
        own.toReset();
        while (completions.poll(completion)) {
            promise(completion.byteLength() >= 0, "a completion of a length that can be");
        }
        promise(isGuard(0) && isGuard(GUARD_BYTES + REGION_BYTES), "memory beside a region is not touched");
        memory.fill(GUARD);
    }

    /// What waits for an answer: two READs, a compare-and-swap, a SEND.
    private void post(WorkQueues queues, FrameRequester requester) {
        SoftSendBatch batch = (SoftSendBatch) own.newSendBatch();
        batch.read(0, local, 0, 64, 0, 1).read(1, local, 0, 64, 0, 1).compareAndSwap(2, local, 64, 0, 1, 0, 0).send(3, local, 0, 16);
        queues.sends().append(batch.requests(), batch.size());
        requester.pump(queues.sends().tail());
    }

    /// @return whether more may follow
    private boolean take(FrameRequester requester, FrameResponder responder, ByteBuffer header, int at, int payload, long payloadAddress)
            throws IOException {
        int type = Frame.type(header, at);
        if (payload > 0 && !Frame.mayCarry(type)) {
            return false;
        }
        if (!Frame.isRequest(type)) {
            return requester.answer(header, at, type, payload, payloadAddress) == io.leasehold.rdma.WorkCompletionStatus.SUCCESS;
        }
        requester.rest();
        if (type == Frame.GATHER) {
            openRegion(payload, payloadAddress);
        } else if (Frame.key(header, at) == 0 && type != WorkRequests.SEND && type != WorkRequests.SEND_WITH_INVALIDATE) {
            header.putInt(at + Frame.KEY_AT, region.remoteKey());
            header.putLong(at + Frame.ADDRESS_AT, region.address() + Frame.address(header, at));
        }
        return responder.serve(header, at, type, payload, payloadAddress) == FrameResponder.SERVED;
    }

    /// The same for READs that travel together.
    private void openRegion(int payload, long payloadAddress) {
        for (long i = payloadAddress; i <= payloadAddress + payload - Frame.GATHER_BYTES; i += Frame.GATHER_BYTES) {
            long keyAndLength = NativeMemory.getLong(i + Long.BYTES);
            if ((int) keyAndLength == 0) {
                NativeMemory.putLong(i, region.address() + NativeMemory.getLong(i));
                NativeMemory.putLong(i + Long.BYTES, keyAndLength | region.remoteKey() & 0xffff_ffffL);
            }
        }
    }

    private boolean isGuard(long from) {
        for (long i = from; i < from + GUARD_BYTES; i += Long.BYTES) {
            if (memory.get(java.lang.foreign.ValueLayout.JAVA_LONG, i) != 0x5a5a_5a5a_5a5a_5a5aL) {
                return false;
            }
        }
        return true;
    }
}
