package io.leasehold.structures.internal.protocol.holds;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import java.util.List;
import java.util.UUID;

/// Says what a client asks of the arbiter of holds. Each request may arrive twice, or late.
///
/// A *claim* is a hold or a place in line. Its client gives it a *ticket*, a positive number that it never uses again.
public sealed interface HoldRequest {
    /// The most claims of one arbiter.
    int CLAIMS_MAX = 1 << 16;

    /// The client's random id, which is its secret.
    UUID client();

    /// Makes a claim, or says how it stands. It also renews the client's term. The response is `Held`, `Queued`, `Taken` or `Full`.
    ///
    /// @param permits how many may hold the name at once, if nobody claims it yet
    /// @param waits whether it joins the line if no permit is free
    record Acquire(UUID client, long ticket, String name, int permits, int termMillis, boolean waits) implements HoldRequest {
        public Acquire {
            Preconditions.checkArgument(LockRequest.isName(name), "the name of a lock must have 1 to %s bytes", LockRequest.NAME_BYTES_MAX);
            Preconditions.checkArgument(ticket > 0 && permits > 0 && termMillis > 0, "the ticket, permits and term must be positive");
        }
    }

    /// Ends a claim. The response is `Missing`, with the ticket if the claim had ended before.
    record Release(UUID client, long ticket) implements HoldRequest {
    }

    /// Starts the client's term anew, and ends its claims up to `lastTicket` that are not `kept`. That makes up for a lost release and a
    /// late acquisition. The response is `Missing`.
    record Renew(UUID client, long lastTicket, List<Kept> kept) implements HoldRequest {
    }

    /// Waits up to `millis` until a claim of the client that was in line has a grant with a higher number. It changes nothing, and the
    /// response is `Grants`.
    record Watch(UUID client, long after, int millis) implements HoldRequest {
    }

    /// A claim that the client still wants.
    ///
    /// @param token that the client relies on; 0 if it knows of no grant
    record Kept(long ticket, long token) {
    }

    static HoldRequest decode(Decoder in) {
        int code = in.u8();
        return switch (code) {
            case 1 -> new Acquire(in.uuid(), in.i64(), in.text(), in.i32(), in.i32(), in.bool());
            case 2 -> new Release(in.uuid(), in.i64());
            case 3 -> new Renew(in.uuid(), in.i64(), in.list(each -> new Kept(each.i64(), each.i64())));
            case 4 -> new Watch(in.uuid(), in.i64(), in.i32());
            default -> throw Decoder.unknown("request about holds", code);
        };
    }

    default Encoder encode(Encoder out) {
        return switch (this) {
            case Acquire it ->
                out.u8(1).uuid(it.client).i64(it.ticket).text(it.name).i32(it.permits).i32(it.termMillis).bool(it.waits);
            case Release it -> out.u8(2).uuid(it.client).i64(it.ticket);
            case Renew it -> out.u8(3).uuid(it.client).i64(it.lastTicket).list(it.kept, (each, one) -> each.i64(one.ticket).i64(one.token));
            case Watch it -> out.u8(4).uuid(it.client).i64(it.after).i32(it.millis);
        };
    }
}
