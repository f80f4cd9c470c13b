package io.leasehold.lease.internal.client.control;

import io.leasehold.lease.internal.protocol.ControlMessage.AllocateAs;
import io.leasehold.lease.internal.protocol.ControlMessage.AllocateExtent;
import io.leasehold.lease.internal.protocol.ControlMessage.AllocateLeased;
import io.leasehold.lease.internal.protocol.ControlMessage.Allocated;
import io.leasehold.lease.internal.protocol.ControlMessage.BeginSweep;
import io.leasehold.lease.internal.protocol.ControlMessage.EndSweep;
import io.leasehold.lease.internal.protocol.ControlMessage.Free;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.protocol.ControlMessage.GrantedAll;
import io.leasehold.lease.internal.protocol.ControlMessage.Range;
import io.leasehold.lease.internal.protocol.ControlMessage.Relinquish;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.ControlMessage.Request;
import io.leasehold.lease.internal.protocol.ControlMessage.Retire;
import io.leasehold.lease.internal.protocol.ControlMessage.RetireAs;
import io.leasehold.lease.internal.protocol.ControlMessage.SweepBegun;
import io.leasehold.lease.internal.protocol.ControlMessage.SweepEnd;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Leases that are to be relinquished without anybody waiting: they travel with the session's next request, or on their own
/// after a moment. And memory that was allocated for nobody, which goes back at once.
public final class Departures {
    private static final int GATHERED_MAX = 64;
    private static final long GATHERING_NANOS = 1_000_000;

    private final ControlChannel control;
    private final LongSupplier deadline;
    // Guarded by this.
    private List<Long> leaving = new ArrayList<>();
    private boolean hasTimer;
    /// Spares a request the monitor while nothing is gathered.
    private volatile boolean hasLeaving;

    public Departures(ControlChannel control, LongSupplier deadline) {
        this.control = control;
        this.deadline = deadline;
    }

    /// Has `lease` relinquished soon.
    public void add(long lease) {
        List<Long> full = List.of();
        boolean setsTimer;
        synchronized (this) {
            leaving.add(lease);
            if (leaving.size() == 1) {
                hasLeaving = true;
            } else if (leaving.size() == GATHERED_MAX) {
                full = takeAll();
            }
            setsTimer = !hasTimer;
            hasTimer = true;
        }
        send(full);
        if (setsTimer) {
            SessionTimer.after(GATHERING_NANOS, this::timeOver);
        }
    }

    private void timeOver() {
        synchronized (this) {
            hasTimer = false;
        }
        flush();
    }

    /// The request that is to go before the one that the caller sends, if any lease is waiting for that.
    public @Nullable ControlCall takeRider() {
        if (!hasLeaving) {
            return null;
        }
        List<Long> leases = takeAll();
        return leases.isEmpty() ? null : callFor(leases);
    }

    private synchronized List<Long> takeAll() {
        List<Long> gathered = leaving;
        leaving = new ArrayList<>();
        hasLeaving = false;
        return gathered;
    }

    /// If it is not answered, or refused, the leases end at their deadlines.
    private ControlCall callFor(List<Long> leases) {
        return new ControlCall("relinquish", new Relinquish(leases), deadline.getAsLong(), null);
    }

    /// Gives back what `reply` brought to a request that nobody waits for any more.
    public void giveBack(Request request, Reply reply) {
        if (reply instanceof Granted granted && request instanceof AllocateLeased) {
            // The lease ends with its memory.
            giveBack(request, new Allocated(granted.offset(), granted.lengthBytes()));
        } else if (reply instanceof Granted granted) {
            add(granted.lease());
        } else if (reply instanceof GrantedAll all) {
            add(all.first().lease());
            all.others().forEach(other -> add(other.lease()));
        } else if (reply instanceof SweepBegun begun && request instanceof BeginSweep begin) {
            control.send("end of a sweep that began too late", new EndSweep(begin.heap(), begun.sweep(), SweepEnd.FAILED),
                    deadline.getAsLong(), (_, _) -> { });
        } else if (reply instanceof Allocated space) {
            List<Range> range = List.of(new Range(space.offset(), space.lengthBytes()));
            Request back = switch (request) {
                case AllocateExtent extent -> new Retire(extent.heap(), range);
                case AllocateAs as -> new RetireAs(as.writer(), new Retire(as.allocate().heap(), range));
                default -> new Free(space.offset());
            };
            control.send("return of memory that came too late", back, deadline.getAsLong(), (_, _) -> { });
        }
    }

    /// Sends what has been gathered.
    public void flush() {
        send(takeAll());
    }

    private void send(List<Long> leases) {
        if (!leases.isEmpty()) {
            control.send(callFor(leases));
        }
    }
}
