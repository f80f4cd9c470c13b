package io.leasehold.lease;

import io.leasehold.lease.LeaseEnding.Loss;
import io.leasehold.lease.internal.client.control.ClusterClock;
import io.leasehold.lease.internal.client.control.SessionTimer;
import io.leasehold.lease.internal.client.data.ChainLease;
import io.leasehold.lease.internal.client.data.SingleOperations;
import io.leasehold.lease.internal.client.data.WorkChain.Kind;
import io.leasehold.lease.internal.protocol.AccessBits;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.protocol.Feature;
import io.leasehold.lease.internal.time.SystemClock;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// The right of one session to read, write or use atomics on a range of a node's memory until a deadline, enforced by the node's
/// device.
///
/// The data operations take one round trip, allocate nothing, and throw [LeaseExpiredException] without touching the network when
/// the lease has ended by the holder's clock, [OutOfBoundsException] when they leave the range, [AccessDeniedException] when the
/// lease lacks the right or the node refuses them, [OutcomeUnknownException] or [NodeUnavailableException] when the connection
/// breaks. A refused write of more than one packet may be partly done, and throws [OutcomeUnknownException] too.
/// A transfer longer than 64 MiB is made in parts. Thread-safe.
public final class Lease implements AutoCloseable {
    private final InChain inChain = new InChain();
    private final SessionCore session;
    private final long id;
    private final RemoteAddress address;
    private final long lengthBytes;
    private final long remote;
    private final Set<AccessRight> rights;
    private final int access;
    private final LeaseMode mode;
    private final @Nullable LeaseWord word;
    private final long renewalNanos;

    /// The activation that `key` belongs to, high, and the key, low: read as one.
    private volatile long binding;
    /// Whether the node may hold the lease for longer than its word, as it is known here, says.
    private volatile boolean mayOutlive;
    private final LeaseEnding ending = new LeaseEnding();
    private volatile @Nullable Future<?> deadlineWatch;
    private volatile Renewals.@Nullable Renewal renewal;

    /// A lease as it was granted. `renewalNanos` is by how much the session extends it at half-life; 0: not at all.
    Lease(SessionCore session, Granted granted, Set<AccessRight> rights, LeaseMode mode, long renewalNanos) {
        this.session = session;
        id = granted.lease();
        address = new RemoteAddress(session.node(), granted.offset());
        lengthBytes = granted.lengthBytes();
        remote = session.remote(granted.offset());
        this.rights = rights;
        access = AccessBits.mask(rights);
        this.mode = mode;
        this.renewalNanos = renewalNanos;
        word = new LeaseWord(session, granted);
        bind(granted.generation(), granted.key());
    }

    /// A lease without deadline and word on memory at `remote`: the row of lease words, or all memory unprotected.
    Lease(SessionCore session, long remote, long lengthBytes, Set<AccessRight> rights, int key) {
        this.session = session;
        id = -1;
        address = new RemoteAddress(session.node(), 0);
        this.lengthBytes = lengthBytes;
        this.remote = remote;
        this.rights = rights;
        access = AccessBits.mask(rights);
        mode = LeaseMode.UNCHECKED;
        renewalNanos = 0;
        word = null;
        bind(0, key);
    }

    /// First byte of the range.
    public RemoteAddress address() {
        return address;
    }

    /// Length of the range in bytes.
    public long lengthBytes() {
        return lengthBytes;
    }

    /// What the holder may do.
    public Set<AccessRight> rights() {
        return rights;
    }

    /// Which other leases may overlap.
    public LeaseMode mode() {
        return mode;
    }

    /// Time until the deadline by the holder's clock, less the clocks' uncertainty; zero or negative when it has ended.
    public Duration remaining() {
        if (ending.hasEnded()) {
            return Duration.ZERO;
        }
        LeaseWord own = word;
        return own == null ? ChronoUnit.FOREVER.getDuration()
                : Duration.ofNanos(own.deadlineNanos() - session.clock().latestNodeNanos());
    }

    /// Whether operations can still be posted, by the holder's clock. Just before the deadline that may become true again, when the session
    /// comes to know the node's clock better.
    public boolean isLive() {
        return !hasEnded(session.clock());
    }

    /// Whether operations can still be posted under each of the first `count` of `leases`, which are of one session: one look at the
    /// clock, which costs more than all the rest.
    public static boolean areLive(Lease[] leases, int count) {
        if (count == 0) {
            return true;
        }
        long latestNodeNanos = leases[0].latestNodeNanos();
        for (int i = 0; i < count; i++) {
            if (leases[i].hasEnded(latestNodeNanos)) {
                return false;
            }
        }
        return true;
    }

    /// Whether `[address, address + lengthBytes)` lies in the range.
    public boolean covers(RemoteAddress first, long length) {
        long offset = first.offset() - address.offset();
        return first.node() == address.node() && offset >= 0 && length >= 0 && offset <= lengthBytes - length;
    }

    /// Reads `into.byteSize()` bytes from `offset` (from the start of the range) into a caller's buffer.
    public void read(long offset, MemorySegment into) {
        long length = into.byteSize();
        long at = check(AccessRight.READ, offset, length);
        SingleOperations operations = session.operations();
        if (length == 0) {
            return;
        }
        if (length <= operations.transferMax()) {
            operations.read(inChain, at, into);
        } else {
            LargeTransfer.read(session, this, offset, into);
        }
    }

    /// Writes all of `from` at `offset`.
    public void write(long offset, MemorySegment from) {
        long length = from.byteSize();
        long at = check(AccessRight.WRITE, offset, length);
        SingleOperations operations = session.operations();
        if (length == 0) {
            return;
        }
        if (length <= operations.transferMax()) {
            operations.write(inChain, at, from);
        } else {
            LargeTransfer.write(session, this, offset, from);
        }
    }

    /// Writes all of `from` at `offset`.
    public void write(long offset, byte[] from) {
        if (from.length == 0 || from.length > session.operations().transferMax()) {
            write(offset, MemorySegment.ofArray(from));
        } else {
            session.operations().write(inChain, check(AccessRight.WRITE, offset, from.length), from);
        }
    }

    /// If the aligned word at `offset` is `expected`, makes it `desired`.
    ///
    /// @return the word before: the swap was made iff it equals `expected`
    public long compareAndSwap(long offset, long expected, long desired) {
        long at = checkWord(offset);
        return session.operations().atomic(Kind.COMPARE_AND_SWAP, inChain, at, expected, desired);
    }

    /// Adds `addend` to the aligned word at `offset`.
    ///
    /// @return the word before
    public long fetchAndAdd(long offset, long addend) {
        long at = checkWord(offset);
        return session.operations().atomic(Kind.FETCH_AND_ADD, inChain, at, addend, 0);
    }

    /// The same data operations as messages to the node's CPU.
    ///
    /// @throws UnsupportedOperationException if the node is of version 0.1.0, or this is [Session#unprotected()] access
    public TwoSidedAccess twoSided() {
        return new TwoSidedAccess(this, session.caller(0).filter(_ -> word != null).orElseThrow(
                () -> new UnsupportedOperationException("node " + address.node() + " offers no two-sided access for " + this)));
    }

    /// Copies `lengthBytes` from `offset` to `targetOffset` of `target`. It needs READ here and WRITE there, and the ranges may overlap.
    ///
    /// If both leases are of one session and one node, the node copies, in one round trip for every 64 KiB. Otherwise, and at a 0.1.0
    /// node, the bytes pass through this client. It fails as [#read] and [#write(long, MemorySegment)] do.
    ///
    /// @throws OutcomeUnknownException if a part may have been copied
    public void copyTo(long offset, Lease target, long targetOffset, long lengthBytes) {
        new Copying(this, offset, target, targetOffset, lengthBytes).run();
    }

    /// Upgrades to an exclusive lease with all rights, and waits up to 1 s for other holders; see
    /// [#upgrade(Set, LeaseMode, Duration, Duration)].
    public Lease upgrade(Duration term) {
        return upgrade(LeaseRequest.write(address, lengthBytes, term));
    }

    /// Acquires a second lease on this range, with more rights or in mode EXCLUSIVE. The node grants no conflicting lease in between, so
    /// what was read under a SHARED lease still holds unless another SHARED or UNCHECKED lease has written it. One control round trip.
    ///
    /// This lease lives on with its own rights and deadline, also if the call fails, so close both. Closing only the upgrade is a
    /// downgrade. The upgrade is extended automatically if this lease is, and never lives past this lease's longest life.
    ///
    /// @param newRights at least those of this lease
    /// @param newMode that of this lease, or EXCLUSIVE if that is SHARED
    /// @param term time from the grant to the first deadline
    /// @param patience how long to wait for the other holders to leave
    /// @throws UpgradeConflictException at once, if another upgrade to EXCLUSIVE overlaps this lease
    /// @throws LeaseConflictException if the other holders did not leave in time
    /// @throws LeaseExpiredException if this lease has ended, or ends during the wait
    /// @throws AccessDeniedException if the node's policy refuses it
    /// @throws CapacityException if the session may hold no further lease
    /// @throws UnsupportedOperationException if the node is of version 0.1.0, or this is [Session#unprotected()] access
    public Lease upgrade(Set<AccessRight> newRights, LeaseMode newMode, Duration term, Duration patience) {
        return upgrade(LeaseRequest.of(address, lengthBytes, newRights, newMode, term).withPatience(patience));
    }

    private Lease upgrade(LeaseRequest request) {
        if (word == null || !session.offers(Feature.UPGRADE)) {
            throw new UnsupportedOperationException("node " + address.node() + " offers no upgrade of " + this);
        }
        if (!isLive()) {
            throw endedException("upgrade of " + this);
        }
        return Acquisition.upgrade(this, renewalNanos > 0 ? request.autoExtended() : request);
    }

    /// Moves the deadline `time` further, by one CAS on the lease word, without the node's CPU.
    ///
    /// @throws LeaseExpiredException if the lease has ended, or would outlive its longest life
    /// @throws OutcomeUnknownException if the connection broke and nobody could look in time: the deadline may have moved
    public void extend(Duration time) {
        LeaseWord own = word;
        if (own == null) {
            return;
        }
        if (time.isNegative()) {
            throw new IllegalArgumentException("time " + time + " is negative");
        }
        if (ending.hasEnded()) {
            throw endedException("extension of " + this);
        }
        boolean isThere;
        try {
            isThere = own.extend(SystemClock.nanosOf(time));
        } catch (OutcomeUnknownException e) {
            extensionInDoubt();
            throw e;
        }
        if (!isThere) {
            lose(Loss.ENDED_BY_NODE);
        }
        if (!isThere || !extended()) {
            throw endedException("extension of " + this);
        }
        session.extended(this);
    }

    /// After the deadline has moved at the node. If that was learned too late, and the lease has ended here, the node is told.
    ///
    /// @return whether the lease has not ended
    boolean extended() {
        if (!ending.hasEnded()) {
            return true;
        }
        session.relinquishLater(id);
        return false;
    }

    /// After an attempt to move the deadline that may have succeeded. When the lease ends here, the node is told.
    void extensionInDoubt() {
        mayOutlive = true;
        // It may have ended just now without seeing that.
        extended();
        // Others may wait for its range, and a session with many leases sweeps them seldom.
        if (deadlineWatch == null) {
            watchDeadline();
        }
    }

    /// Has `action` run once when the session finds that the lease ended other than by [#close()], on a thread of the session; at
    /// once if it already has.
    public void onLost(Runnable action) {
        ending.onLost(action);
        if (deadlineWatch == null) {
            watchDeadline();
        }
    }

    /// Relinquishes: when it returns the key is dead, and conflicting leases can be granted. Closing twice, or after the end,
    /// is harmless. If the node cannot be reached the lease ends at its deadline. One control round trip.
    @Override
    public void close() {
        if (leave()) {
            session.relinquish(List.of(id));
        }
    }

    /// Relinquishes with the session's next control message, without waiting for it: for leases nobody waits for.
    public void relinquishLater() {
        if (leave()) {
            session.relinquishLater(id);
        }
    }

    /// Relinquishes at once, without waiting for the node: for leases that others may be waiting for.
    public void relinquishNow() {
        if (leave()) {
            session.relinquishNow(id);
        }
    }

    /// Ends the lease for this holder.
    ///
    /// @return whether the node has to be told
    boolean leave() {
        if (!ending.close()) {
            return false;
        }
        forget();
        return word != null;
    }

    /// Ends the lease because it was lost; the first loss counts, and none after [#close()].
    void lose(Loss why) {
        if (ending.lose(why)) {
            forget();
        }
    }

    /// Ends the lease if its deadline has passed.
    ///
    /// @param latestNodeNanos [#latestNodeNanos()], now
    void expire(long latestNodeNanos) {
        LeaseWord own = word;
        if (own != null && !own.isUsable(latestNodeNanos) && own.endAt(latestNodeNanos, () -> ending.lose(Loss.EXPIRED))) {
            forget();
            if (mayOutlive) {
                session.relinquishLater(id);
            }
        }
    }

    private void forget() {
        LeaseWord own = word;
        if (own != null) {
            own.end();
        }
        session.leases().remove(this);
        Future<?> watch = deadlineWatch;
        if (watch != null) {
            watch.cancel(false);
        }
        Renewals.Renewal running = renewal;
        if (running != null) {
            session.renewals().cancel(running);
        }
    }

    /// Looks again when the deadline, as it is known now, has surely passed.
    private void watchDeadline() {
        LeaseWord own = word;
        if (own != null && !ending.hasEnded()) {
            deadlineWatch = SessionTimer.after(own.deadlineNanos() - session.clock().latestNodeNanos(), this::deadlineCame);
        }
    }

    private void deadlineCame() {
        expire(latestNodeNanos());
        watchDeadline();
    }

    /// Starts what extends the lease at half-life.
    void renewLater() {
        LeaseWord own = word;
        if (own != null) {
            Renewals.Renewal running = session.renewals().start(this, own, renewalNanos);
            renewal = running;
            if (ending.hasEnded()) {
                session.renewals().cancel(running);
            }
        }
    }

    /// Whether the node knows it by its [#id], which it does not for unprotected access.
    boolean isGranted() {
        return word != null;
    }

    long id() {
        return id;
    }

    ChainLease inChain() {
        return inChain;
    }

    SessionCore session() {
        return session;
    }

    /// Sets the key that opens the range through the queue pair of activation `generation`.
    void bind(int generation, int key) {
        binding = (long) generation << Integer.SIZE | key & 0xffff_ffffL;
    }

    int key() {
        return (int) binding;
    }

    boolean isBehind(int generation) {
        return word != null && (int) (binding >>> Integer.SIZE) < generation;
    }

    /// The latest that the node's clock can be now.
    long latestNodeNanos() {
        return session.clock().latestNodeNanos();
    }

    /// Whether it has ended, or its deadline may have passed.
    boolean hasEnded(ClusterClock clock) {
        return ending.hasEnded() || word != null && hasEnded(clock.latestNodeNanos());
    }

    /// The same, when the node's clock can be `latestNodeNanos`.
    boolean hasEnded(long latestNodeNanos) {
        LeaseWord own = word;
        return own == null ? ending.hasEnded() : !own.isUsable(latestNodeNanos);
    }

    /// Checks the right and the range of an operation.
    ///
    /// @return its remote address
    long check(AccessRight right, long offset, long length) {
        LeaseWord own = word;
        if (own == null ? ending.hasEnded() : own.hasEnded()) {
            throw endedException(right + " at offset " + offset + " of " + this);
        }
        if (offset < 0 || length > lengthBytes || offset > lengthBytes - length) {
            throw new OutOfBoundsException(right + " of " + length + " bytes at offset " + offset + " leaves " + this);
        }
        if (!AccessBits.allows(access, right)) {
            throw new AccessDeniedException(
                    right + " is not among the rights " + rights + " of " + this + "; acquire it with that right");
        }
        return remote + offset;
    }

    /// As [#check], of an atomic.
    long checkWord(long offset) {
        if ((remote + offset & Long.BYTES - 1) != 0) {
            throw new IllegalArgumentException("atomics need words aligned to 8; offset " + offset + " of " + this + " is not");
        }
        return check(AccessRight.ATOMIC, offset, Long.BYTES);
    }

    /// Why `what` cannot be done any more.
    RuntimeException endedException(String what) {
        return ending.exception(what, session.state());
    }

    @Override
    public String toString() {
        String range = " on [" + address.offset() + ", " + (address.offset() + lengthBytes) + ") of node " + address.node();
        return word == null ? "unlimited access" + range : mode + " lease " + id + range;
    }

    /// A class of its own, because the methods of the interface would otherwise be public methods of [Lease].
    private final class InChain implements ChainLease {
        @Override
        public int key() {
            return Lease.this.key();
        }

        @Override
        public boolean hasDeadline() {
            return word != null;
        }

        @Override
        public long latestNodeNanos() {
            return Lease.this.latestNodeNanos();
        }

        @Override
        public boolean isUsableOn(int generation, long latestNodeNanos) {
            LeaseWord own = word;
            return own == null ? !ending.hasEnded()
                    : (int) (binding >>> Integer.SIZE) == generation && own.isUsable(latestNodeNanos);
        }

        @Override
        public boolean isAheadOf(int generation) {
            return word != null && !ending.hasEnded() && (int) (binding >>> Integer.SIZE) > generation;
        }

        @Override
        public boolean hasEnded(long latestNodeNanos) {
            return Lease.this.hasEnded(latestNodeNanos);
        }

        @Override
        public boolean isLive() {
            return Lease.this.isLive();
        }

        @Override
        public long offsetOf(long remoteAddress) {
            return remoteAddress - remote;
        }

        @Override
        public RuntimeException endedException(String what) {
            return Lease.this.endedException(what);
        }

        @Override
        public String toString() {
            return Lease.this.toString();
        }
    }
}
