package io.leasehold.lease.internal.protocol;

import com.google.common.base.CharMatcher;
import io.leasehold.lease.call.Caller;
import io.leasehold.lease.internal.protocol.CallFrame.Aborted;
import io.leasehold.lease.internal.protocol.CallFrame.Cancel;
import io.leasehold.lease.internal.protocol.CallFrame.Data;
import io.leasehold.lease.internal.protocol.CallFrame.Refused;
import io.leasehold.lease.internal.protocol.CallFrame.Request;
import io.leasehold.lease.internal.protocol.CallFrame.Response;
import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// The bytes of the call protocol. A message is one SEND: a header and any number of frames, little-endian and without padding.
///
/// ```
/// message  = version:u8 credits:u8 frame*
/// Request  = 1:u8 call:u64 provider:text allocation:u64 isUpdate:u8 payloadBytes:u32
/// Response = 2:u8 call:u64 payloadBytes:u32
/// Data     = 3:u8 call:u64 length:u16 byte*
/// Cancel   = 4:u8 call:u64
/// Refused  = 5:u8 call:u64 reason:u8 detail:text
/// Aborted  = 6:u8 call:u64 detail:text
/// text     = length:u16 utf8*
/// ```
public final class CallCodec {
    /// The longest message.
    public static final int MESSAGE_BYTES = 16 << 10;
    /// The receives that each end posts, and hence the credits with which its peer starts.
    public static final int RECEIVES = 16;
    public static final int HEADER_BYTES = 2;
    /// What a [Data] frame takes besides its bytes.
    public static final int DATA_OVERHEAD_BYTES = 11;
    /// The longest frame other than [Data], which is a [Refused].
    public static final int FRAME_BYTES_MAX = 12 + ControlCodec.DETAIL_BYTES_MAX;

    private static final int VERSION = 1;
    private static final int PROVIDER_BYTES_MAX = 64;
    private static final int REQUEST = 1;
    private static final int RESPONSE = 2;
    private static final int DATA = 3;
    private static final int CANCEL = 4;
    private static final int REFUSED = 5;
    private static final int ABORTED = 6;

    /// A decoded message.
    ///
    /// @param credits how many receives the sender has posted again since its previous message
    public record Message(int credits, List<CallFrame> frames) {
    }

    private CallCodec() {
    }

    /// Checks that a provider may have `name`.
    ///
    /// @throws IllegalArgumentException if it may not
    public static void checkProviderName(String name) {
        if (name.isEmpty() || name.length() > PROVIDER_BYTES_MAX || !CharMatcher.ascii().matchesAllOf(name)) {
            throw new IllegalArgumentException("a provider's name has 1 to " + PROVIDER_BYTES_MAX + " ASCII characters: '" + name + "'");
        }
    }

    /// Writes the first [#HEADER_BYTES] of `message`.
    public static void encodeHeader(int credits, ByteBuffer message) {
        new MessageWriter(message, 0).u8(VERSION).u8(credits);
    }

    /// Writes `frame` at `position` of `message`, and returns the position after it.
    public static int encode(CallFrame frame, ByteBuffer message, int position) {
        MessageWriter out = new MessageWriter(message, position);
        switch (frame) {
            case Request(long call, String provider, long allocation, boolean isUpdate, int payloadBytes) ->
                out.u8(REQUEST).u64(call).text(provider, PROVIDER_BYTES_MAX).u64(allocation).bool(isUpdate).u32(payloadBytes);
            case Response(long call, int payloadBytes) -> out.u8(RESPONSE).u64(call).u32(payloadBytes);
            case Data(long call, ByteBuffer bytes) -> out.u8(DATA).u64(call).bytes(bytes);
            case Cancel(long call) -> out.u8(CANCEL).u64(call);
            case Refused(long call, Failed(Reason reason, String detail)) ->
                out.u8(REFUSED).u64(call).u8(WireCode.of(reason)).text(detail, ControlCodec.DETAIL_BYTES_MAX);
            case Aborted(long call, String detail) -> out.u8(ABORTED).u64(call).text(detail, ControlCodec.DETAIL_BYTES_MAX);
        }
        return out.position();
    }

    /// Reads a whole message, so that no frame of a malformed one takes effect.
    public static Message decode(ByteBuffer message) throws MalformedMessageException {
        MessageReader in = new MessageReader(message, 0);
        int version = in.u8();
        if (version != VERSION) {
            throw new MalformedMessageException("the call protocol has version " + VERSION + ", not " + version);
        }
        int credits = in.u8();
        List<CallFrame> frames = new ArrayList<>();
        while (in.hasMore()) {
            frames.add(frame(in));
        }
        return new Message(credits, frames);
    }

    private static CallFrame frame(MessageReader in) throws MalformedMessageException {
        int type = in.u8();
        long call = in.u64();
        return switch (type) {
            case REQUEST -> new Request(call, in.text(PROVIDER_BYTES_MAX), in.u64(), in.bool(), payloadBytes(in));
            case RESPONSE -> new Response(call, payloadBytes(in));
            case DATA -> new Data(call, in.bytes());
            case CANCEL -> new Cancel(call);
            case REFUSED -> new Refused(call, new Failed(in.oneOf(Reason.values(), WireCode::of), in.text(ControlCodec.DETAIL_BYTES_MAX)));
            case ABORTED -> new Aborted(call, in.text(ControlCodec.DETAIL_BYTES_MAX));
            default -> throw new MalformedMessageException("the call protocol has no frame of type " + type);
        };
    }

    private static int payloadBytes(MessageReader in) throws MalformedMessageException {
        int bytes = in.u32();
        if (bytes < 0 || bytes > Caller.PAYLOAD_BYTES_MAX) {
            throw new MalformedMessageException(
                    "a payload of " + Integer.toUnsignedString(bytes) + " bytes exceeds the limit of " + Caller.PAYLOAD_BYTES_MAX);
        }
        return bytes;
    }
}
