package io.leasehold.lease.internal.client.session;

import static io.leasehold.lease.internal.protocol.WordBits.eraOf;
import static io.leasehold.lease.internal.protocol.WordBits.unitsOf;
import static io.leasehold.lease.internal.protocol.WordBits.word;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.internal.client.data.WorkChain.Kind;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.time.SystemClock;
import java.util.function.BooleanSupplier;

/// A lease's word at the node, as its holder knows it, and the deadline it stands for.
///
/// ```
///  63              32 31               0
/// +------------------+------------------+
/// |       era        |      units       |     deadline = begin + units × unit
/// +------------------+------------------+
/// ```
///
/// The holder moves `units` by compare-and-swap; the node ends the lease by moving `era`. So of an extension and an expiry
/// exactly one wins.
public final class LeaseWord {
    private final SessionCore session;
    private final int number;
    private final long remote;
    private final int era;
    private final long beginNanos;
    private final long unitNanos;
    private final long endNanos;
    // What the word held when it was last seen; grows.
    private volatile int units;
    /// Until when the lease can be used, in node time: its deadline, or the beginning of time once it has ended. An operation looks at
    /// nothing else: where there are many leases, what is in no cache costs more than all checks.
    private volatile long usableUntilNanos;

    public LeaseWord(SessionCore session, Granted granted) {
        this.session = session;
        number = granted.word();
        remote = session.wordRemote(granted.word());
        era = granted.era();
        beginNanos = granted.beginNanos();
        unitNanos = granted.unitNanos();
        endNanos = granted.endNanos();
        units = granted.units();
        usableUntilNanos = deadlineNanos(units);
    }

    /// The deadline, in node time.
    public long deadlineNanos() {
        return deadlineNanos(units);
    }

    private long deadlineNanos(int count) {
        return beginNanos + Integer.toUnsignedLong(count) * unitNanos;
    }

    /// How far the word would have to move for the deadline to move by `nanos`, from `count` units; −1 if it would pass the
    /// longest life.
    private int moved(int count, long nanos) {
        long more = nanos / unitNanos + (nanos % unitNanos == 0 ? 0 : 1);
        long target = Integer.toUnsignedLong(count) + more;
        return target <= maxUnits() ? (int) target : -1;
    }

    private long maxUnits() {
        return Math.min((endNanos - beginNanos) / unitNanos, 0xffff_ffffL);
    }

    /// The word as it was last seen.
    public long seen() {
        return word(era, units);
    }

    /// The word to put in place of `seen` to move the deadline by `nanos`, as far as the longest life allows; `seen` if it cannot move.
    public long renewed(long seen, long nanos) {
        int count = unitsOf(seen);
        int target = moved(count, nanos);
        if (target < 0) {
            target = (int) maxUnits();
        }
        return Integer.compareUnsigned(target, count) > 0 ? word(era, target) : seen;
    }

    /// Its place in the session's row.
    int number() {
        return number;
    }

    long remote() {
        return remote;
    }

    /// Learns from what a compare-and-swap found.
    ///
    /// @return whether the lease was still there
    public boolean learn(long previous, long expected, long desired) {
        if (previous == expected) {
            raise(unitsOf(desired));
            return true;
        }
        if (eraOf(previous) != era) {
            return false;
        }
        raise(unitsOf(previous));
        return true;
    }

    private synchronized void raise(int count) {
        if (Integer.compareUnsigned(count, units) > 0) {
            units = count;
            if (!hasEnded()) {
                usableUntilNanos = deadlineNanos(count);
            }
        }
    }

    /// The lease has ended for its holder.
    synchronized void end() {
        usableUntilNanos = Long.MIN_VALUE;
    }

    boolean hasEnded() {
        return usableUntilNanos == Long.MIN_VALUE;
    }

    /// Whether the lease can be used when the node's clock is at most `latestNodeNanos`.
    boolean isUsable(long latestNodeNanos) {
        return latestNodeNanos < usableUntilNanos;
    }

    /// Runs `ending` if the deadline has passed at `nowNanos` of the node's clock: never between somebody's learning that it has
    /// moved and the move.
    ///
    /// @return what `ending` returned
    synchronized boolean endAt(long nowNanos, BooleanSupplier ending) {
        return nowNanos >= deadlineNanos() && ending.getAsBoolean();
    }

    /// Moves the deadline by `nanos`. One round trip, and one more each time that another thread was faster.
    ///
    /// @return whether the lease was still there
    /// @throws LeaseExpiredException if it would outlive its longest life
    /// @throws NodeUnavailableException if it was not moved in time
    /// @throws OutcomeUnknownException if the connection broke and the word could not be read in time: the deadline may have moved
    public boolean extend(long nanos) {
        long giveUpNanos = 0;
        while (true) {
            int count = units;
            int target = moved(count, nanos);
            if (target < 0) {
                throw LeaseExpiredException.of("the lease can be extended by " + Math.max(0, endNanos - deadlineNanos(count))
                        + " ns more, not by " + nanos + " ns: acquire it with a longer maxLife, or acquire a new one", null);
            }
            long expected = word(era, count);
            long desired = word(era, target);
            try {
                long previous = session.operations().atomic(Kind.COMPARE_AND_SWAP, session.wordRow(), remote, expected, desired);
                if (!learn(previous, expected, desired)) {
                    return false;
                }
                if (previous == expected) {
                    return true;
                }
            } catch (OutcomeUnknownException e) {
                // The word itself tells. If it has not moved far enough, the swap was not made, or another thread was faster. The swap
                // had a time of its own, and no look at the clock that it did not need.
                giveUpNanos = giveUpNanos == 0 ? session.deadline() : giveUpNanos;
                long now = look(e, giveUpNanos);
                if (eraOf(now) != era) {
                    return false;
                }
                raise(unitsOf(now));
                if (Integer.compareUnsigned(unitsOf(now), target) >= 0) {
                    return true;
                }
                if (SystemClock.NANOS.getAsLong() - giveUpNanos >= 0) {
                    throw NodeUnavailableException.of(e.getMessage() + "; it was not, and the time is over: try again", e);
                }
            }
        }
    }

    /// Reads the word after a swap of it whose answer was lost, by adding nothing, which can be repeated.
    ///
    /// @throws OutcomeUnknownException if it cannot be read in time
    private long look(OutcomeUnknownException lost, long giveUpNanos) {
        while (true) {
            try {
                return session.operations().atomic(Kind.FETCH_AND_ADD, session.wordRow(), remote, 0, 0);
            } catch (OutcomeUnknownException e) {
                if (SystemClock.NANOS.getAsLong() - giveUpNanos >= 0) {
                    throw e;
                }
            } catch (LeaseException | IllegalStateException e) {
                OutcomeUnknownException unknown = OutcomeUnknownException.of(lost.getMessage()
                        + "; then the lease word could not be read: " + e.getMessage(), lost);
                unknown.addSuppressed(e);
                throw unknown;
            }
        }
    }
}
