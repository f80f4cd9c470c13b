package io.leasehold.structures.internal.protocol.holds;

import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import java.util.List;

/// Responds to a [HoldRequest]. A term counts from when the client first sent the request.
public sealed interface HoldResponse {
    /// The claim is a hold.
    record Held(long token, int termMillis) implements HoldResponse {
    }

    /// The claim is in line.
    ///
    /// @param place tells it from an earlier claim of the same ticket, which a repeated request has replaced
    record Queued(long place, int termMillis) implements HoldResponse {
    }

    /// No permit is free, and there is no claim.
    record Taken() implements HoldResponse {
    }

    /// The arbiter or the principal has as many claims as it may.
    record Full() implements HoldResponse {
    }

    /// Those of the request's claims that the arbiter does not have.
    record Missing(List<Long> tickets) implements HoldResponse {
    }

    /// Grants in the order of their numbers; none if the wait has timed out.
    record Grants(List<Grant> grants) implements HoldResponse {
    }

    /// Says that the claim at a place in line has become a hold.
    ///
    /// @param number exceeds the place, and all earlier numbers
    record Grant(long number, long ticket, long place, long token) {
    }

    static HoldResponse decode(Decoder in) {
        int code = in.u8();
        return switch (code) {
            case 1 -> new Held(in.i64(), in.i32());
            case 2 -> new Queued(in.i64(), in.i32());
            case 3 -> new Taken();
            case 4 -> new Full();
            case 5 -> new Missing(in.list(Decoder::i64));
            case 6 -> new Grants(in.list(each -> new Grant(each.i64(), each.i64(), each.i64(), each.i64())));
            default -> throw Decoder.unknown("response about holds", code);
        };
    }

    default Encoder encode(Encoder out) {
        return switch (this) {
            case Held it -> out.u8(1).i64(it.token).i32(it.termMillis);
            case Queued it -> out.u8(2).i64(it.place).i32(it.termMillis);
            case Taken _ -> out.u8(3);
            case Full _ -> out.u8(4);
            case Missing it -> out.u8(5).list(it.tickets, Encoder::i64);
            case Grants it -> out.u8(6).list(it.grants, (each, one) -> each.i64(one.number).i64(one.ticket).i64(one.place).i64(one.token));
        };
    }
}
