package io.leasehold.structures.internal.replicated.protocol;

/// What a call returns: `time:i64 answer position?`. Only a request with a [Premise] gets a position.
///
/// @param timeMicros the time of the group's log; 0 if the node does not tell it
/// @param position no earlier than any entry on which the answer depends
public record Response(long timeMicros, Answer answer, LogPosition position) {

    public Response(long timeMicros, Answer answer) {
        this(timeMicros, answer, LogPosition.NONE);
    }

    public Response at(LogPosition latest) {
        return new Response(timeMicros, answer, latest);
    }

    public boolean isRewound() {
        return answer instanceof Answer.Rewound;
    }

    public static Response decode(byte[] bytes) {
        return Decoder.read(bytes,
                in -> new Response(in.i64(), Answer.decode(in), in.hasMore() ? LogPosition.decode(in) : LogPosition.NONE));
    }

    public byte[] encode() {
        Encoder out = new Encoder().i64(timeMicros);
        answer.encode(out);
        if (!position.equals(LogPosition.NONE)) {
            position.encode(out);
        }
        return out.toBytes();
    }
}
