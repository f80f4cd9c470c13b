package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.OutOfBoundsException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.internal.client.control.SessionTimer;
import io.leasehold.lease.internal.client.data.ChainLease;
import io.leasehold.lease.internal.client.data.SideBindings;
import io.leasehold.lease.internal.client.session.LeaseEnding.Loss;
import io.leasehold.lease.internal.protocol.AccessBits;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.time.SystemClock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// A lease as its session keeps it: its key, its deadline and its end. `Lease` adds the operations. Thread-safe.
public final class HeldLease implements ChainLease {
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
    private volatile @Nullable SideBindings sides;
    /// Threads may lose each other's updates.
    private int usesWithoutSideKey;
    /// Whether the lease may last longer at the node than the client's copy of the lease word says.
    private volatile boolean mayOutlive;
    private final LeaseEnding ending = new LeaseEnding();
    private volatile @Nullable Future<?> deadlineWatch;
    private volatile Renewals.@Nullable Renewal renewal;

    /// A lease as it was granted. `renewalNanos` is by how much the session extends it at half-life; 0: not at all.
    HeldLease(SessionCore session, Granted granted, Set<AccessRight> rights, LeaseMode mode, long renewalNanos) {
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
    public HeldLease(SessionCore session, long remote, long lengthBytes, Set<AccessRight> rights, int key) {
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

    public RemoteAddress address() {
        return address;
    }

    public long lengthBytes() {
        return lengthBytes;
    }

    public Set<AccessRight> rights() {
        return rights;
    }

    public LeaseMode mode() {
        return mode;
    }

    public Duration remaining() {
        if (ending.hasEnded()) {
            return Duration.ZERO;
        }
        LeaseWord own = word;
        return own == null ? ChronoUnit.FOREVER.getDuration()
                : Duration.ofNanos(own.deadlineNanos() - session.clock().latestNodeNanos());
    }

    @Override
    public boolean isLive() {
        return !ending.hasEnded() && (word == null || !hasEnded(latestNodeNanos()));
    }

    public boolean isKnownToHaveEnded() {
        return ending.hasEnded();
    }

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

    public void onLost(Runnable action) {
        ending.onLost(action);
        if (deadlineWatch == null) {
            watchDeadline();
        }
    }

    @Override
    public String toString() {
        String range = " on [" + address.offset() + ", " + (address.offset() + lengthBytes) + ") of node " + address.node();
        return word == null ? "unlimited access" + range : mode + " lease " + id + range;
    }

    /// Runs after the node has moved the deadline. If the lease has ended at the client meanwhile, the session relinquishes it.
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

    /// Ends the lease for this holder.
    ///
    /// @return whether the node has to be told
    public boolean leave() {
        if (!ending.close()) {
            return false;
        }
        forget();
        return word != null;
    }

    /// Ends the lease because it was lost; the first loss counts, and none after [#leave()].
    public void lose(Loss why) {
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

    /// The node knows a lease by its [#id] only if the lease has a deadline.
    @Override
    public boolean hasDeadline() {
        return word != null;
    }

    public long id() {
        return id;
    }

    public SessionCore session() {
        return session;
    }

    /// Sets the key that opens the range through the queue pair of activation `generation`.
    void bind(int generation, int key) {
        binding = (long) generation << Integer.SIZE | Integer.toUnsignedLong(key);
    }

    @Override
    public int key(int generation) {
        SideBindings known = generation < 0 ? sides : null;
        return known != null ? known.key(generation) : (int) binding;
    }

    /// The key to all memory works on any queue pair of the session, and that of the lease words only on the active one.
    @Override
    public boolean hasSideKey(int generation) {
        SideBindings known = sides;
        return word == null ? binding >>> Integer.SIZE == 0 : known != null && known.has(generation);
    }

    @Override
    public @Nullable SideBindings noteMissingKey(int usesMin) {
        if (sides == null && word != null && ++usesWithoutSideKey >= usesMin) {
            synchronized (this) {
                sides = Objects.requireNonNullElseGet(sides, () -> new SideBindings(id));
            }
        }
        return sides;
    }

    boolean isBehind(int generation) {
        return word != null && (int) (binding >>> Integer.SIZE) < generation;
    }

    @Override
    public long latestNodeNanos() {
        return session.clock().latestNodeNanos();
    }

    @Override
    public boolean hasEnded(long latestNodeNanos) {
        LeaseWord own = word;
        return own == null ? ending.hasEnded() : !own.isUsable(latestNodeNanos);
    }

    /// Checks the right and the range of an operation.
    ///
    /// @return its remote address
    public long check(AccessRight right, long offset, long length) {
        LeaseWord own = word;
        if (own == null ? ending.hasEnded() : own.hasEnded()) {
            throw endedException(right + " at offset " + offset + " of " + this);
        }
        if (offset < 0 || length > lengthBytes || offset > lengthBytes - length) {
            throw OutOfBoundsException.of(right + " of " + length + " bytes at offset " + offset + " leaves " + this, null);
        }
        if (!AccessBits.allows(access, right)) {
            throw AccessDeniedException.of(
                    right + " is not among the rights " + rights + " of " + this + "; acquire it with that right", null);
        }
        return remote + offset;
    }

    /// As [#check], of an atomic.
    public long checkWord(long offset) {
        if ((remote + offset) % Long.BYTES != 0) {
            throw new IllegalArgumentException("atomics need words aligned to 8; offset " + offset + " of " + this + " is not");
        }
        return check(AccessRight.ATOMIC, offset, Long.BYTES);
    }

    @Override
    public RuntimeException endedException(String what) {
        return ending.exception(what, session.state());
    }

    @Override
    public boolean isUsableOn(int generation, long latestNodeNanos) {
        LeaseWord own = word;
        return own == null ? !ending.hasEnded()
                : (generation < 0 ? hasSideKey(generation) : (int) (binding >>> Integer.SIZE) == generation)
                        && own.isUsable(latestNodeNanos);
    }

    @Override
    public boolean isAheadOf(int generation) {
        return word != null && !ending.hasEnded() && generation > 0 && (int) (binding >>> Integer.SIZE) > generation;
    }

    @Override
    public long offsetOf(long remoteAddress) {
        return remoteAddress - remote;
    }

    public boolean isAutoExtended() {
        return renewalNanos > 0;
    }
}
