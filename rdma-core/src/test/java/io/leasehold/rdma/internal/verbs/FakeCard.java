package io.leasehold.rdma.internal.verbs;

import static io.leasehold.rdma.WorkCompletionStatus.REM_ACCESS_ERR;
import static io.leasehold.rdma.WorkCompletionStatus.RETRY_EXC_ERR;
import static io.leasehold.rdma.WorkCompletionStatus.RNR_RETRY_EXC_ERR;
import static io.leasehold.rdma.WorkCompletionStatus.SUCCESS;
import static io.leasehold.rdma.WorkCompletionStatus.WR_FLUSH_ERR;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.WorkCompletionStatus;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// A fake device with the limits of a card. It executes requests between its own queue pairs, and checks keys, rights and bounds.
final class FakeCard extends FakeVerbs {
    private static final int REFUSAL_PERIOD = 3;
    private static final int MTU_BYTES = 4096;
    private static final int PLENTY = 1 << 17;

    /// The limits that differ between drivers. Where firmware sets a limit, the value is an assumption.
    enum Model {
        MLX5(512, 16, true),
        BNXT_RE(96, 126, false),
        IRDMA(101, 127, false),
        /// The `irdma` generation without atomics.
        E810(101, 127, false),
        /// Refuses every third READ that has a change behind it, as if its response was lost and its key revoked before the replay.
        /// Also refuses every third WRITE of several packets after its first packet.
        LOSSY(512, 16, true),
        /// Returns the results of atomics in the wrong byte order.
        SWAPPING(512, 16, true);

        private final int inlineBytes;
        private final int readAtomic;
        private final boolean windows;

        Model(int inlineBytes, int readAtomic, boolean windows) {
            this.inlineBytes = inlineBytes;
            this.readAtomic = readAtomic;
            this.windows = windows;
        }
    }

    /// What a key opens; `owner` is the protection domain of a region, or the queue pair of a window.
    private record Grant(long owner, long address, long lengthBytes, int access) {
    }

    private final Model model;
    private final Map<Integer, Grant> grants = new HashMap<>();
    private final Map<Integer, Long> pairs = new HashMap<>();
    private final Map<Long, Integer> peers = new HashMap<>();
    private final Map<Long, Deque<PostedReceive>> receiveQueues = new HashMap<>();
    private int readsBeforeChanges;
    private int longWrites;

    FakeCard(Model model) {
        this.model = model;
        completes = false;
    }

    @Override
    public void queryDevice(long asked, long attributes) {
        super.queryDevice(asked, attributes);
        for (int limit : List.of(Abi.DeviceInfo.MAX_QUEUE_ENTRIES, Abi.DeviceInfo.MAX_REGIONS, Abi.DeviceInfo.MAX_PAIRS)) {
            RawMemory.putInt(attributes + limit, PLENTY);
        }
        RawMemory.putInt(attributes + Abi.DeviceInfo.MAX_WINDOWS, model.windows ? PLENTY : 0);
        RawMemory.putInt(attributes + Abi.DeviceInfo.MAX_READ_ATOMIC, model.readAtomic);
        RawMemory.putInt(attributes + Abi.DeviceInfo.ATOMICS, model == Model.E810 ? Abi.DeviceInfo.NO_ATOMICS : 1);
    }

    @Override
    public synchronized long createQp(long domain, long init) {
        if (RawMemory.getInt(init + Abi.PairInit.MAX_INLINE) > model.inlineBytes) {
            throw new NativeFailure("ibv_create_qp", NativeFailure.EINVAL);
        }
        long pair = super.createQp(domain, init);
        pairs.put(RawMemory.getInt(pair + Abi.Handle.PAIR_NUMBER), pair);
        receiveQueues.put(pair, new ArrayDeque<>());
        return pair;
    }

    @Override
    public synchronized void modifyQp(long queuePair, long attributes, int mask) {
        super.modifyQp(queuePair, attributes, mask);
        if (mask == Abi.PairAttributes.MASK_RTR) {
            peers.put(queuePair, RawMemory.getInt(attributes + Abi.PairAttributes.PEER_NUMBER));
        }
    }

    @Override
    public synchronized void destroyQp(long queuePair) {
        super.destroyQp(queuePair);
        pairs.values().remove(queuePair);
    }

    @Override
    public synchronized long regMr(long domain, long address, long lengthBytes, int access) {
        long region = super.regMr(domain, address, lengthBytes, access);
        grants.put(RawMemory.getInt(region + Abi.Handle.REGION_REMOTE_KEY), new Grant(domain, address, lengthBytes, access));
        return region;
    }

    @Override
    public synchronized void deregMr(long region) {
        super.deregMr(region);
        grants.remove(RawMemory.getInt(region + Abi.Handle.REGION_REMOTE_KEY));
    }

    @Override
    synchronized int freeWindow(long window) {
        int index = RawMemory.getInt(window + Abi.Handle.WINDOW_KEY) >>> 8;
        grants.keySet().removeIf(key -> key >>> 8 == index);
        return super.freeWindow(window);
    }

    @Override
    synchronized int postReceive(long queuePair, long first, long bad) {
        int result = super.postReceive(queuePair, first, bad);
        receiveQueues.get(queuePair).addAll(postedReceives());
        return result;
    }

    @Override
    @SuppressWarnings("EnumOrdinal") // The ordinals are the numbers of enum ibv_wc_status.
    synchronized int postSend(long queuePair, long first, long bad) {
        int result = super.postSend(queuePair, first, bad);
        Deque<Posted> rest = new ArrayDeque<>(posted());
        while (!rest.isEmpty()) {
            Posted request = rest.remove();
            WorkCompletionStatus status = isInError(queuePair) ? WR_FLUSH_ERR : execute(queuePair, request);
            if (status == SUCCESS && refusesReplay(request, rest)) {
                rest.stream().takeWhile(later -> !has(later, Abi.FENCE)).forEachOrdered(later -> execute(queuePair, later));
                status = REM_ACCESS_ERR;
            }
            if (status != SUCCESS || has(request, Abi.SIGNALED)) {
                complete(queuePair, request.tag(), status.ordinal());
                raiseIfArmed(RawMemory.getLong(queuePair + Abi.Handle.PAIR_SEND_QUEUE));
            }
        }
        return result;
    }

    private boolean refusesReplay(Posted request, Deque<Posted> rest) {
        return model == Model.LOSSY && request.opcode() == Abi.READ && !rest.isEmpty() && rest.element().opcode() != Abi.READ
                && readsBeforeChanges++ % REFUSAL_PERIOD == 0;
    }

    private static boolean has(Posted request, int flag) {
        return (request.number(Abi.SendRequest.FLAGS) & flag) != 0;
    }

    private void raiseIfArmed(long queue) {
        if (armed.remove(queue)) {
            raise(queue);
        }
    }

    private WorkCompletionStatus execute(long pair, Posted request) {
        switch (request.opcode()) {
            case Abi.BIND_WINDOW -> grants.put(request.number(Abi.SendRequest.BIND_KEY),
                    new Grant(pair, request.word(Abi.SendRequest.BIND_ADDRESS), request.word(Abi.SendRequest.BIND_LENGTH),
                            request.number(Abi.SendRequest.BIND_ACCESS)));
            case Abi.LOCAL_INVALIDATE -> grants.remove(request.number(Abi.SendRequest.IMMEDIATE));
            default -> {
                Long peer = pairs.get(peers.get(pair));
                if (peer == null || isInError(peer)) {
                    return RETRY_EXC_ERR;
                }
                return request.opcode() == Abi.SEND ? deliver(peer, request.payload()) : access(peer, request);
            }
        }
        return SUCCESS;
    }

    private WorkCompletionStatus deliver(long peer, byte[] message) {
        PostedReceive receive = receiveQueues.get(peer).poll();
        if (receive == null) {
            return RNR_RETRY_EXC_ERR;
        }
        MemorySegment range = MemorySegment.ofArray(receive.ranges().getFirst());
        RawMemory.putBytes(range.get(ValueLayout.JAVA_LONG_UNALIGNED, Abi.Scatter.ADDRESS), message);
        completeReceive(peer, receive, message.length, 0);
        raiseIfArmed(RawMemory.getLong(peer + Abi.Handle.PAIR_RECEIVE_QUEUE));
        return SUCCESS;
    }

    private WorkCompletionStatus access(long peer, Posted request) {
        int length = request.payload().length;
        if (length == 0) {
            return SUCCESS;
        }
        AccessFlag right = switch (request.opcode()) {
            case Abi.READ -> AccessFlag.REMOTE_READ;
            case Abi.WRITE -> AccessFlag.REMOTE_WRITE;
            default -> AccessFlag.REMOTE_ATOMIC;
        };
        long remote = request.word(Abi.SendRequest.REMOTE_ADDRESS);
        Grant grant = grants.get(request.number(right == AccessFlag.REMOTE_ATOMIC ? Abi.SendRequest.ATOMIC_KEY : Abi.SendRequest.RDMA_KEY));
        if (grant == null || (grant.owner() != peer && grant.owner() != RawMemory.getLong(peer + Abi.Handle.PAIR_DOMAIN))
                || (grant.access() & right.bit()) == 0 || remote < grant.address()
                || remote + length > grant.address() + grant.lengthBytes()) {
            return REM_ACCESS_ERR;
        }
        if (model == Model.LOSSY && right == AccessFlag.REMOTE_WRITE && length > MTU_BYTES && longWrites++ % REFUSAL_PERIOD == 0) {
            RawMemory.putBytes(remote, Arrays.copyOf(request.payload(), MTU_BYTES));
            return REM_ACCESS_ERR;
        }
        long local = RawMemory.getLong(request.word(Abi.SendRequest.SCATTER_LIST) + Abi.Scatter.ADDRESS);
        switch (right) {
            case REMOTE_READ -> RawMemory.putBytes(local, RawMemory.getBytes(remote, length));
            case REMOTE_WRITE -> RawMemory.putBytes(remote, request.payload());
            default -> RawMemory.putLong(local, atomic(remote, request));
        }
        return SUCCESS;
    }

    private long atomic(long remote, Posted request) {
        long previous = RawMemory.getLong(remote);
        long operand = request.word(Abi.SendRequest.COMPARE_ADD);
        if (request.opcode() == Abi.FETCH_AND_ADD) {
            RawMemory.putLong(remote, previous + operand);
        } else if (previous == operand) {
            RawMemory.putLong(remote, request.word(Abi.SendRequest.SWAP));
        }
        return model == Model.SWAPPING ? Long.reverseBytes(previous) : previous;
    }
}
