package io.leasehold.structures.internal.replicated.protocol;

/// What a call returns: `time:i64 answer`.
///
/// @param timeMicros the time of the group's log; 0 if the node does not tell it
public record Response(long timeMicros, Answer answer) {
    public static Response decode(byte[] bytes) {
        return Decoder.read(bytes, in -> new Response(in.i64(), Answer.decode(in)));
    }

    public byte[] encode() {
        Encoder out = new Encoder().i64(timeMicros);
        answer.encode(out);
        return out.toBytes();
    }
}
