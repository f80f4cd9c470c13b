package io.leasehold.structures.internal.protocol.holds;

import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Encoder;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Lays out the calls by which a volatile node takes a [HoldRequest].
public final class HoldCalls {
    /// The first byte of an outcome. The first two precede a response, and the others a text.
    public static final int ALONE = 0;
    public static final int AMONG_PEERS = 1;
    public static final int DENIED = 2;
    public static final int NOT_IN_CHARGE = 3;
    public static final int MALFORMED = 4;
    /// The node is waiting for holders that it cannot know, so it cannot tell a caller that does not wait whether the lock is free.
    public static final int UNDECIDED = 5;
    private static final int USUAL_BYTES = 96;
    private static final int FIRST_OF_NOBODY = 5;

    private HoldCalls() {
    }

    /// A request.
    ///
    /// @param micros the time of the client's wall clock
    public record Asked(long micros, HoldRequest request) {
        public static Asked decode(Decoder in) {
            return new Asked(in.i64(), HoldRequest.decode(in));
        }

        /// Whether these bytes have the code of a [HoldRequest.OfNobody].
        public static boolean isOfNobody(ByteBuffer bytes) {
            return bytes.remaining() > Long.BYTES && bytes.get(bytes.position() + Long.BYTES) >= FIRST_OF_NOBODY;
        }

        public byte[] toBytes() {
            return request.encode(new Encoder(USUAL_BYTES).i64(micros)).toBytes();
        }
    }

    /// The outcome of a request.
    ///
    /// @param response `null` if the node has refused the request, for the reason in `detail`
    public record Decided(int code, @Nullable HoldResponse response, String detail) {
        public static Decided decode(Decoder in) {
            int code = in.u8();
            return code <= AMONG_PEERS ? new Decided(code, HoldResponse.decode(in), "") : new Decided(code, null, in.text());
        }

        public byte[] toBytes() {
            Encoder out = new Encoder(USUAL_BYTES).u8(code);
            return (response != null ? response.encode(out) : out.text(detail)).toBytes();
        }
    }
}
