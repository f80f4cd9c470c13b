package io.leasehold.lease.internal.settings;

import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import jdk.jfr.Category;
import jdk.jfr.DataAmount;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.Timespan;
import org.jspecify.annotations.Nullable;

/// What leases tell the JDK's flight recorder. While nobody records, telling is one look at a flag, and nothing is allocated.
///
/// Who makes the first event of a process loads the recorder, for a quarter of a second of processor time. Those who tell are the
/// threads that keep leases alive: so no event is made before somebody else has started the recorder.
public final class LeaseEvents {
    private LeaseEvents() {
    }

    /// Only looked at: an event that nobody wants is not made.
    private static final class Samples {
        static final Grant GRANT = new Grant();
        static final Extend EXTEND = new Extend();
        static final Expire EXPIRE = new Expire();
        static final Refuse REFUSE = new Refuse();
    }

    /// The node has granted a lease.
    public static void granted(int node, long lease, String principal, long offset, long lengthBytes, LeaseMode mode, long termNanos) {
        if (FlightRecorder.isInitialized() && Samples.GRANT.isEnabled()) {
            Grant event = new Grant();
            event.node = node;
            event.lease = lease;
            event.principal = principal;
            event.offset = offset;
            event.lengthBytes = lengthBytes;
            event.mode = mode.name();
            event.termNanos = termNanos;
            event.commit();
        }
    }

    /// Whether somebody wants to know of [#extended].
    public static boolean wantExtensions() {
        return FlightRecorder.isInitialized() && Samples.EXTEND.isEnabled();
    }

    /// A client has moved a deadline.
    public static void extended(int node, long lease, long remainingNanos) {
        if (wantExtensions()) {
            Extend event = new Extend();
            event.node = node;
            event.lease = lease;
            event.remainingNanos = remainingNanos;
            event.commit();
        }
    }

    /// The node has ended a lease at its deadline.
    public static void expired(int node, long lease, String principal) {
        if (FlightRecorder.isInitialized() && Samples.EXPIRE.isEnabled()) {
            Expire event = new Expire();
            event.node = node;
            event.lease = lease;
            event.principal = principal;
            event.commit();
        }
    }

    /// The node has refused a lease.
    public static void refused(int node, Reason reason, String detail) {
        if (FlightRecorder.isInitialized() && Samples.REFUSE.isEnabled()) {
            Refuse event = new Refuse();
            event.node = node;
            event.reason = reason.name();
            event.detail = detail;
            event.commit();
        }
    }

    /// A recovery begins; `null` if nobody wants to know.
    public static @Nullable Recover recovery() {
        if (!FlightRecorder.isInitialized()) {
            return null;
        }
        Recover event = new Recover();
        event.begin();
        return event;
    }

    /// It has ended.
    public static void recovered(@Nullable Recover event, int node, int generation, int replayedBatches, boolean succeeded) {
        if (event == null) {
            return;
        }
        event.end();
        if (event.shouldCommit()) {
            event.node = node;
            event.generation = generation;
            event.replayedBatches = replayedBatches;
            event.succeeded = succeeded;
            event.commit();
        }
    }

    @Name("io.leasehold.LeaseGrant")
    @Label("Lease Grant")
    @Category({"Leasehold", "Lease"})
    @Description("A memory node has granted a lease")
    @StackTrace(false)
    static final class Grant extends Event {
        @Label("Node") int node;
        @Label("Lease") long lease;
        @Label("Principal") String principal = "";
        @Label("Offset") long offset;
        @Label("Length") @DataAmount long lengthBytes;
        @Label("Mode") String mode = "";
        @Label("Term") @Timespan long termNanos;
    }

    @Name("io.leasehold.LeaseExtend")
    @Label("Lease Extend")
    @Category({"Leasehold", "Lease"})
    @Description("A client has moved the deadline of a lease")
    @StackTrace(false)
    static final class Extend extends Event {
        @Label("Node") int node;
        @Label("Lease") long lease;
        @Label("Remaining") @Timespan long remainingNanos;
    }

    @Name("io.leasehold.LeaseExpire")
    @Label("Lease Expire")
    @Category({"Leasehold", "Lease"})
    @Description("A memory node has ended a lease at its deadline")
    @StackTrace(false)
    static final class Expire extends Event {
        @Label("Node") int node;
        @Label("Lease") long lease;
        @Label("Principal") String principal = "";
    }

    @Name("io.leasehold.LeaseRefuse")
    @Label("Lease Refuse")
    @Category({"Leasehold", "Lease"})
    @Description("A memory node has refused a lease")
    @StackTrace(false)
    static final class Refuse extends Event {
        @Label("Node") int node;
        @Label("Reason") String reason = "";
        @Label("Detail") String detail = "";
    }

    @Name("io.leasehold.Recovery")
    @Label("Recovery")
    @Category({"Leasehold", "Lease"})
    @Description("A session has replaced a data queue pair that broke")
    @StackTrace(false)
    public static final class Recover extends Event {
        @Label("Node") int node;
        @Label("Generation") int generation;
        @Label("Replayed Batches") int replayedBatches;
        @Label("Succeeded") boolean succeeded;
    }
}
