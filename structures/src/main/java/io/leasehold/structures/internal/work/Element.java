package io.leasehold.structures.internal.work;

import com.google.common.base.Preconditions;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Edit;
import io.leasehold.structures.internal.replicated.protocol.Encoder;

/// A job as it travels to or from its queue.
///
/// ```
/// element = delayMicros:i64 deliveries:i32 isDead:u8 bytes
/// piece   = dueMicros:i64 deliveries:i32 isDead:u8 bytes      in a dump; the time counts from 1970, and is 0 without a delay
/// ```
@SuppressWarnings("ArrayRecordComponent") // The bytes are not copied, and no code compares elements.
public record Element(long delayMicros, int deliveries, boolean isDead, byte[] bytes) {
    public static final int BYTES_MAX = 1 << 20;

    /// Checks the ranges.
    public Element {
        Edit.checkLength("a job", bytes.length, BYTES_MAX);
        Preconditions.checkArgument(delayMicros >= 0 && delayMicros <= WorkShape.DELAY_MICROS_MAX && deliveries >= 0,
                "the delay or the delivery count of a job is out of range");
    }

    static Element decode(Decoder in) {
        return new Element(in.i64(), in.i32(), in.bool(), in.bytes());
    }

    void encode(Encoder out) {
        out.i64(delayMicros).i32(deliveries).bool(isDead).bytes(bytes);
    }

    public static Element ofPiece(byte[] piece, long wallMicros) {
        return Decoder.read(piece,
                in -> new Element(Math.clamp(in.i64() - wallMicros, 0, WorkShape.DELAY_MICROS_MAX), in.i32(), in.bool(), in.bytes()));
    }

    public byte[] toPiece(long wallMicros) {
        return new Encoder().i64(delayMicros == 0 ? 0 : wallMicros + delayMicros).i32(deliveries).bool(isDead).bytes(bytes).toBytes();
    }
}
