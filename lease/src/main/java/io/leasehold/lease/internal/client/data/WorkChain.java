package io.leasehold.lease.internal.client.data;

import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.SendBatch;
import io.leasehold.rdma.WorkCompletionStatus;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Data operations that are posted with one doorbell, carried out in order, and waited for together. Reused for ever: a single
/// operation is a chain of one that lives in the session's pool, a `Batch` has a long one.
///
/// Operations `[0, from)` are done. `[from, limit)` are at the queue pair, of which only the last is signalled, since on a
/// reliable connection its success means that those before it succeeded, and a request that fails always completes. `[limit,
/// size)` are to be posted next.
///
/// ```
///  IDLE ──> READY ──> POSTING ──> POSTED ──> ENDED ──> IDLE
///             ^          └─> LANDED ─┘│
///             └──────────────────────┘   flushed, or longer than the send queue
/// ```
///
/// LANDED is what completed before its poster came back from the doorbell: the poster ends it, for until then it uses the send
/// batch.
public final class WorkChain {
    /// What an operation does.
    public enum Kind {
        READ, WRITE, COMPARE_AND_SWAP, FETCH_AND_ADD;

        boolean isAtomic() {
            return this == COMPARE_AND_SWAP || this == FETCH_AND_ADD;
        }
    }

    /// Why a chain stopped before its end; what was on the way before may be in doubt besides, see [#changeInDoubt()].
    public enum Fault {
        /// It did not.
        NONE,
        /// The node's device refused the operation.
        REFUSED,
        /// The lease had ended before the operation was posted, or was found to have ended when the session recovered.
        EXPIRED,
        /// The connection broke while the operation was on the way.
        IN_DOUBT,
        /// The node was not reached in time to post the operation, or to post it again.
        UNREACHABLE,
        /// The session was closed before the operation was posted, or posted again.
        CLOSED
    }

    static final int IDLE = 0;
    public static final int READY = 1;
    static final int POSTING = 2;
    static final int LANDED = 3;
    static final int POSTED = 4;
    static final int ENDED = 5;
    /// Never to be used again.
    static final int SHUT = 6;

    /// Most operations of one chain: what its part of a work request id can count.
    static final int LENGTH_MAX = 1 << 20;
    private static final int POSITION_BITS = 20;
    private static final int GENERATION_BITS = 24;

    private static final VarHandle STATE =
            ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "state", VarHandle.class, WorkChain.class, int.class);
    private static final VarHandle LEFT =
            ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "left", VarHandle.class, WorkChain.class, long.class);

    /// Its place in the data path's table.
    final int number;

    // Where the bytes pass through; offsets are from the start of the region.
    MemoryRegion region;
    public MemorySegment memory;

    private Kind[] kinds;
    private ChainLease[] leases;
    private long[] remotes;
    private int[] lengths;
    private long[] locals;
    private long[] operands;
    private long[] desireds;
    private int size;
    /// Whether one of the leases has a deadline.
    private boolean mayExpire;
    /// Leases that must live whenever it is posted, besides those of its operations: the first `reliedCount`.
    private ChainLease[] relied = {};
    private int reliedCount;

    int from;
    int limit;
    @Nullable DataPair pair;
    /// For the data queue pair and for the side queue pair that it was last posted to.
    private final @Nullable SendBatch[] batches = new SendBatch[2];
    private final @Nullable DataPair[] batchPairs = new DataPair[2];
    /// Which of the [SidePairs] it prefers; negative for none. A chain stays with the thread that used it last, as a rule.
    int side = -1;
    int score;
    int moves;
    int lonelyPosts;
    /// Whether its poster goes on meanwhile, so that later chains must not overtake it.
    boolean isUnawaited;

    // What completions said; written by whoever drains, read by whoever ends the post.
    int errorAt = -1;
    WorkCompletionStatus errorStatus = WorkCompletionStatus.SUCCESS;
    /// `[from, doubtEnd)` may have been carried out, this time or when they were posted before; only their success ends the doubt.
    int doubtEnd;
    public long flushOrder;

    // How it ended; valid when ENDED.
    public Fault fault = Fault.NONE;
    WorkCompletionStatus status = WorkCompletionStatus.SUCCESS;

    @SuppressWarnings("unused") // By STATE.
    private volatile int state;
    volatile @Nullable Thread waiter;
    /// Runs when the chain has ended, instead of waking a waiter.
    public @Nullable Runnable onEnd;
    /// When it was posted, if nobody waits for it yet; 0 otherwise.
    public long startNanos;
    /// Its time is over: it must not be posted again.
    volatile boolean givenUp;
    /// Counts its uses: who ends one may be held up, and must not take the next for it.
    private long use = 1;
    /// The use whose waiter is gone, or 0: whoever ends that runs `reclaim`.
    private volatile long left;
    @Nullable Runnable reclaim;
    @Nullable WorkChain next;

    WorkChain(int number, int capacity, MemoryRegion region, MemorySegment memory) {
        this.number = number;
        this.region = region;
        this.memory = memory;
        kinds = new Kind[capacity];
        leases = new ChainLease[capacity];
        remotes = new long[capacity];
        lengths = new int[capacity];
        locals = new long[capacity];
        operands = new long[capacity];
        desireds = new long[capacity];
    }

    public int size() {
        return size;
    }

    Kind kind(int position) {
        return kinds[position];
    }

    ChainLease lease(int position) {
        return leases[position];
    }

    long remote(int position) {
        return remotes[position];
    }

    public int lengthBytes(int position) {
        return lengths[position];
    }

    public long local(int position) {
        return locals[position];
    }

    /// Adds an operation at the remote address `remote` whose bytes pass through the region at `local`.
    public void add(Kind kind, ChainLease lease, long remote, int lengthBytes, long local, long operand, long desired) {
        if (size == kinds.length) {
            grow();
        }
        int position = size++;
        // Mostly the same again, and to store a reference can cost a barrier.
        if (kinds[position] != kind) {
            kinds[position] = kind;
        }
        if (leases[position] != lease) {
            leases[position] = lease;
        }
        mayExpire |= lease.hasDeadline();
        remotes[position] = remote;
        lengths[position] = lengthBytes;
        locals[position] = local;
        operands[position] = operand;
        desireds[position] = desired;
    }

    /// Has nothing be posted once one of the first `count` of `others` has ended.
    public <L> void relyOn(L[] others, int count, Function<L, ChainLease> view) {
        if (relied.length < count) {
            relied = new ChainLease[others.length];
        }
        for (int i = 0; i < count; i++) {
            ChainLease other = view.apply(others[i]);
            // Mostly the same again, as above.
            if (relied[i] != other) {
                relied[i] = other;
            }
            mayExpire |= other.hasDeadline();
        }
        reliedCount = count;
    }

    private void grow() {
        if (size == LENGTH_MAX) {
            throw new IllegalStateException("a batch holds at most " + LENGTH_MAX + " operations: execute it in parts");
        }
        int capacity = Math.min(LENGTH_MAX, Math.max(16, size * 2));
        kinds = Arrays.copyOf(kinds, capacity);
        leases = Arrays.copyOf(leases, capacity);
        remotes = Arrays.copyOf(remotes, capacity);
        lengths = Arrays.copyOf(lengths, capacity);
        locals = Arrays.copyOf(locals, capacity);
        operands = Arrays.copyOf(operands, capacity);
        desireds = Arrays.copyOf(desireds, capacity);
    }

    /// Forgets the operations and how they ended.
    void clear() {
        size = 0;
        mayExpire = false;
        reliedCount = 0;
        from = 0;
        limit = 0;
        errorAt = -1;
        doubtEnd = 0;
        fault = Fault.NONE;
        status = WorkCompletionStatus.SUCCESS;
        startNanos = 0;
        onEnd = null;
        // Volatile, and hardly ever set: a look costs less than a store.
        if (givenUp) {
            givenUp = false;
        }
        use++;
    }

    /// The number of what it is used for now.
    long use() {
        return use;
    }

    /// Leaves it to whoever ends it, who runs `reclaim`; for its waiter, who must not touch it any more then.
    ///
    /// @return whether it was left; if not, it has ended just now
    public boolean leave() {
        long mine = use;
        left = mine;
        // Its ender may have looked before; then it is its waiter's after all.
        return (int) STATE.getVolatile(this) != ENDED || !LEFT.compareAndSet(this, mine, 0);
    }

    /// Whether its waiter has left it, and it has to be reclaimed; for whoever has ended `endedUse`, once.
    boolean wasLeft(long endedUse) {
        return left == endedUse && LEFT.compareAndSet(this, endedUse, 0);
    }

    int state() {
        return (int) STATE.getAcquire(this);
    }

    void setState(int newState) {
        STATE.setVolatile(this, newState);
    }

    /// As [#setState], for a state that nobody looks for before something else has been made known: the doorbell.
    public void prepareState(int newState) {
        STATE.setRelease(this, newState);
    }

    boolean casState(int expected, int newState) {
        return STATE.compareAndSet(this, expected, newState);
    }

    public boolean hasEnded() {
        return state() == ENDED;
    }

    /// The first operation from `from` on that cannot be posted to `target` now, or `size`.
    int postable(DataPair target) {
        // One look at the clock for all, if it counts for any: looking costs more than all the rest.
        long latestNodeNanos = mayExpire ? leases[from].latestNodeNanos() : Long.MIN_VALUE;
        for (int i = 0; i < reliedCount; i++) {
            if (relied[i].hasEnded(latestNodeNanos)) {
                return from;
            }
        }
        ChainLease seen = null;
        for (int i = from; i < size; i++) {
            ChainLease lease = leases[i];
            if (lease != seen && !lease.isUsableOn(target.generation, latestNodeNanos)) {
                return i;
            }
            seen = lease;
        }
        return size;
    }

    /// A lease of its operations that has no key for the side queue pair of `generation`.
    @Nullable ChainLease lackingSideKey(int generation) {
        for (int i = 0; i < size; i++) {
            if (!leases[i].hasSideKey(generation)) {
                return leases[i];
            }
        }
        return null;
    }

    /// Whether the next operation to post is a WRITE or an atomic.
    boolean beginsWithChange() {
        return kinds[from] != Kind.READ;
    }

    /// The position of the next change that follows a READ, or the end of the chain.
    int nextFence() {
        int at = from + 1;
        while (at < size && (kinds[at] == Kind.READ || kinds[at - 1] != Kind.READ)) {
            at++;
        }
        return at;
    }

    /// The lease whose end kept it from being posted.
    ChainLease expired() {
        for (int i = 0; i < reliedCount; i++) {
            if (!relied[i].isLive()) {
                return relied[i];
            }
        }
        return leases[from];
    }

    /// Adds the requests `[from, limit)` to a send batch of `target`.
    SendBatch build(DataPair target) {
        int place = target.isSide() ? 1 : 0;
        SendBatch requests = batches[place];
        if (requests == null || batchPairs[place] != target) {
            requests = target.queuePair.newSendBatch();
            batches[place] = requests;
            batchPairs[place] = target;
        }
        int last = limit - 1;
        for (int i = from; i <= last; i++) {
            long id = requestId(i, target.generation);
            int key = leases[i].key(target.generation);
            switch (kinds[i]) {
                case READ -> requests.read(id, region, locals[i], lengths[i], remotes[i], key);
                case WRITE -> requests.write(id, region, locals[i], lengths[i], remotes[i], key);
                case COMPARE_AND_SWAP ->
                    requests.compareAndSwap(id, region, locals[i], remotes[i], key, operands[i], desireds[i]);
                case FETCH_AND_ADD -> requests.fetchAndAdd(id, region, locals[i], remotes[i], key, operands[i]);
            }
            if (kinds[i] != Kind.READ && target.hasReliableFence) {
                // Also at the start of a chain: if it overtook another caller's READ that is then refused, it would be in doubt.
                requests.afterReads();
            }
            if (i < last) {
                requests.unsignalled();
            }
        }
        return requests;
    }

    /// The id of a work request: which chain, which operation, posted in which generation.
    ///
    /// ```
    ///  63          44 43          24 23           0
    /// +--------------+--------------+--------------+
    /// |    chain     |   position   |  generation  |
    /// +--------------+--------------+--------------+
    /// ```
    private long requestId(int position, int generation) {
        return (long) number << POSITION_BITS + GENERATION_BITS | (long) position << GENERATION_BITS
                | generation & (1 << GENERATION_BITS) - 1;
    }

    static int chainOf(long requestId) {
        return (int) (requestId >>> POSITION_BITS + GENERATION_BITS);
    }

    static int positionOf(long requestId) {
        return (int) (requestId >>> GENERATION_BITS) & (1 << POSITION_BITS) - 1;
    }

    static boolean isOf(long requestId, int generation) {
        return ((int) requestId ^ generation) << Integer.SIZE - GENERATION_BITS == 0;
    }

    /// Takes the notes on errors back before the rest of the chain is posted.
    void forgetError() {
        errorAt = -1;
    }

    /// Notes that the request at `position` failed.
    void failed(int position, WorkCompletionStatus how, long order) {
        if (errorAt < 0) {
            errorAt = position;
            errorStatus = how;
            flushOrder = order;
        }
        if (mayBeDone(position, how)) {
            doubtEnd = Math.max(doubtEnd, position + 1);
        }
    }

    private boolean mayBeDone(int position, WorkCompletionStatus how) {
        return switch (how) {
            case REM_ACCESS_ERR -> mayBePartial(position);
            // The node may have answered, and there was no place for the answer.
            case LOC_PROT_ERR -> kinds[position].isAtomic();
            default -> how.mayHaveTakenEffect();
        };
    }

    /// Whether the posted operation is a WRITE of several packets, of which the first stay written if a later one is refused.
    boolean mayBePartial(int position) {
        return kinds[position] == Kind.WRITE && lengths[position] > Objects.requireNonNull(pair).maxWholeWriteBytes;
    }

    /// Whether the first error is final for its request, which is not repeated. If the node has refused it, none behind it was carried
    /// out; if it failed on this side, they may have been.
    boolean isRefused() {
        return errorStatus != WorkCompletionStatus.WR_FLUSH_ERR && !errorStatus.mayHaveTakenEffect();
    }

    /// Notes that nobody will tell how the posted requests ended: from the first error on, or from the first request.
    void unanswered() {
        if (errorAt >= 0 && isRefused()) {
            return;
        }
        for (int i = Math.max(from, errorAt); i < limit; i++) {
            failed(i, WorkCompletionStatus.RESP_TIMEOUT_ERR, Long.MAX_VALUE);
        }
    }

    /// Whether an atomic is among the requests that may have been carried out: then they cannot be repeated.
    boolean isAtomicInDoubt() {
        for (int i = errorAt; i < doubtEnd; i++) {
            if (kinds[i].isAtomic()) {
                return true;
            }
        }
        return false;
    }

    /// The first operation that may have been carried out and changes memory, or −1: if there is one, a chain that has ended with
    /// a fault must not be said to have changed nothing.
    int changeInDoubt() {
        for (int i = from; i < doubtEnd; i++) {
            if (kinds[i] != Kind.READ) {
                return i;
            }
        }
        return -1;
    }

    /// Whether the operation at `position` was carried out; the chain has ended.
    public boolean wasDone(int position) {
        return position < from;
    }

    /// Whether it is unknown if the operation at `position` was carried out; the chain has ended.
    public boolean staysInDoubt(int position) {
        return position >= from && position < doubtEnd;
    }

    /// Whether the chain ended at `position` because no live lease allowed that operation.
    public boolean wasRefused(int position) {
        return position == from && (fault == Fault.REFUSED || fault == Fault.EXPIRED);
    }
}
