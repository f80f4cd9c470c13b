package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.MemoryWindowType;
import io.leasehold.rdma.RemoteKey;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/// What one key index opens now, and how many accesses through it are under way.
///
/// ```
///  63   42 41  40 39     32 31               0
/// +-------+---+---+---------+------------------+
/// |   0   | p | v | variant |      users       |      p: paused, v: valid
/// +-------+---+---+---------+------------------+
/// ```
///
/// All protection hangs on this one word. An access [enters][#enter] by a compare-and-set that demands `valid` and the key's
/// variant and counts it as a user; it checks, copies and [leaves][#leave]. A revocation takes `valid` away, from when nobody
/// enters, and [waits][#awaitIdle] for those inside: when it returns, no access through the key can take effect any more. The
/// other fields change only while the entry is invalid and idle, so whoever is inside reads them without further care.
final class KeyEntry {
    private static final long USERS = 0xffff_ffffL;
    private static final int VARIANT_SHIFT = 32;
    private static final long VALID = 1L << 40;
    private static final long PAUSED = 1L << 41;
    private static final VarHandle STATE =
            ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "state", VarHandle.class, KeyEntry.class, long.class);

    private final int index;
    private volatile long state;

    private MemorySegment space = NativeMemory.ALL;
    private MemorySegment.@Nullable Scope scope;
    private long base;
    private long length;
    private short access;
    /// Whether it opens a window, and not a region.
    private boolean isWindow;
    private @Nullable SoftProtectionDomain domain;
    /// The only one that a window of type 2 answers on. That is in its domain.
    private @Nullable WorkQueues queuePair;
    private volatile @Nullable SoftMemoryWindow window;

    KeyEntry(int index, int variant) {
        this.index = index;
        state = (long) (variant & RemoteKey.VARIANT_MASK) << VARIANT_SHIFT;
    }

    /// The key of this index with the variant in force, or last in force.
    int key() {
        return index << 8 | variant();
    }

    private int variant() {
        return (int) (state >>> VARIANT_SHIFT) & RemoteKey.VARIANT_MASK;
    }

    /// The key of this index that follows the last one.
    int nextKey() {
        return index << 8 | variant() + 1 & RemoteKey.VARIANT_MASK;
    }

    int index() {
        return index;
    }

    /// The window that owns it, if one does.
    @Nullable SoftMemoryWindow window() {
        return window;
    }

    void setWindow(SoftMemoryWindow owner) {
        window = owner;
    }

    /// Makes the entry open a range. It must be invalid and idle, and the caller the only one that changes it.
    ///
    /// @param memory the registered memory that the range lies in
    /// @param newSpace its [space][NativeMemory#spaceOf]
    /// @param newQueuePair the queue pair a type 2 window answers on
    void publish(int key, MemorySegment memory, MemorySegment newSpace, long newBase, long newLength, int newAccess,
            SoftProtectionDomain newDomain, @Nullable MemoryWindowType type, @Nullable WorkQueues newQueuePair) {
        if ((state & (VALID | USERS)) != 0 || key >>> 8 != index) {
            throw new IllegalStateException("key entry " + Integer.toHexString(index) + " is in use");
        }
        space = newSpace;
        scope = memory.scope();
        base = newBase;
        length = newLength;
        access = (short) newAccess;
        domain = newDomain;
        isWindow = type != null;
        queuePair = newQueuePair;
        STATE.setRelease(this, VALID | (long) (key & RemoteKey.VARIANT_MASK) << VARIANT_SHIFT);
    }

    /// Counts the caller as a user if `key` is in force.
    boolean enter(int key) {
        long wanted = VALID | (long) (key & RemoteKey.VARIANT_MASK) << VARIANT_SHIFT;
        long seen = state;
        while ((seen & ~USERS) == wanted) {
            long before = (long) STATE.compareAndExchange(this, seen, seen + 1);
            if (before == seen) {
                return true;
            }
            seen = before;
        }
        return false;
    }

    /// Whether `key` is in force now. What a caller who is not inside concludes from that may be wrong by the time it is told.
    boolean isInForce(int key) {
        return (state & ~USERS) == (VALID | (long) (key & RemoteKey.VARIANT_MASK) << VARIANT_SHIFT);
    }

    /// Keeps everybody from entering until [#resume], if it lets a peer change any of a range. Nobody may publish it meanwhile.
    boolean pauseIfWriting(long address, long lengthBytes) {
        boolean writes = (state & (VALID | USERS)) != 0 && base < address + lengthBytes && address < base + length
                && (AccessFlag.REMOTE_WRITE.in(access) || AccessFlag.REMOTE_ATOMIC.in(access));
        if (writes) {
            STATE.getAndBitwiseOr(this, PAUSED);
        }
        return writes;
    }

    void resume() {
        STATE.getAndBitwiseAnd(this, ~PAUSED);
    }

    /// Whether `key` is in force, or will be when a pause has ended.
    boolean isValid(int key) {
        return (state & ~(USERS | PAUSED)) == (VALID | (long) (key & RemoteKey.VARIANT_MASK) << VARIANT_SHIFT);
    }

    /// As [#enter], but it waits out a pause. The caller must be inside no entry that may be paused.
    boolean enterAfterPause(int key) {
        for (Backoff backoff = new Backoff(); isValid(key); backoff.pause()) {
            if (enter(key)) {
                return true;
            }
        }
        return false;
    }

    void leave() {
        STATE.getAndAdd(this, -1L);
    }

    /// Takes the validity away, whichever variant is in force; [#awaitIdle] must follow.
    void revoke() {
        STATE.getAndBitwiseAnd(this, ~VALID);
    }

    /// Waits until the last access is over; of use after [#revoke] only. Never called from inside.
    void awaitIdle() {
        if (!isIdle()) {
            var backoff = new Backoff();
            while (!isIdle()) {
                backoff.pause();
            }
        }
    }

    /// Whether nobody is inside.
    boolean isIdle() {
        return (state & USERS) == 0;
    }

    /// Forgets whom it belonged to. Only while invalid and idle.
    void clear() {
        space = NativeMemory.ALL;
        scope = null;
        domain = null;
        queuePair = null;
        isWindow = false;
        window = null;
        access = 0;
        length = 0;
    }

    /// Through what the caller, who is inside, touches the range: it ends with the memory.
    MemorySegment space() {
        return space;
    }

    /// Whether the memory lives, for a caller who is inside.
    boolean isThere() {
        MemorySegment.Scope alive = scope;
        return alive != null && alive.isAlive();
    }

    /// Whether the caller, who is inside, may touch the range from its own side.
    boolean allowsLocal(SoftProtectionDomain wanted, long address, long lengthBytes, boolean write) {
        return !isWindow && domain == wanted && covers(address, lengthBytes)
                && (!write || AccessFlag.LOCAL_WRITE.in(access));
    }

    /// Whether the caller, who is inside, may touch the range by a request that arrived on `arrival`.
    boolean allowsRemote(WorkQueues arrival, long address, long lengthBytes, AccessFlag right) {
        if (!right.in(access) || !covers(address, lengthBytes)) {
            return false;
        }
        return queuePair == null ? domain == arrival.domain() : queuePair == arrival;
    }

    /// Whether windows may be bound to the range with `rights`. The caller is inside, or keeps the region from being closed.
    boolean allowsBind(SoftProtectionDomain wanted, long address, long lengthBytes, int rights) {
        boolean writes = AccessFlag.REMOTE_WRITE.in(rights) || AccessFlag.REMOTE_ATOMIC.in(rights);
        return !isWindow && domain == wanted && AccessFlag.MW_BIND.in(access)
                && (!writes || AccessFlag.LOCAL_WRITE.in(access)) && lengthBytes > 0 && covers(address, lengthBytes);
    }

    /// Whether this is a window that `owner` can invalidate.
    boolean isTypeTwoOn(WorkQueues owner) {
        return queuePair == owner;
    }

    private boolean covers(long address, long lengthBytes) {
        if (!isThere()) {
            // The user closed the arena before the region.
            return false;
        }
        // As unsigned numbers, and without a sum that could run over.
        long offset = address - base;
        return lengthBytes >= 0 && Long.compareUnsigned(offset, length) <= 0 && lengthBytes <= length - offset;
    }
}
