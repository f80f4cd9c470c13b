package io.leasehold.structures.internal.replicated.protocol;

/// Carries what a call returns: `time:i64 answer position?`. Only a request with a [Premise] gets a position.
///
/// @param timeMicros the time of the group's log; 0 if the node does not tell it
/// @param position no earlier than any entry on which the answer depends
public record Response(long timeMicros, NodeAnswer answer, LogPosition position) {

    /// See [#isDeclined].
    public static final Response DECLINED = new Response(0, new NodeAnswer.Invalid("the client has to take the single steps itself"));

    public Response(long timeMicros, NodeAnswer answer) {
        this(timeMicros, answer, LogPosition.NONE);
    }

    public Response at(LogPosition latest) {
        return new Response(timeMicros, answer, latest);
    }

    public boolean isRewound() {
        return answer instanceof NodeAnswer.Rewound;
    }

    /// Whether the request has to go to another node, or to this one again.
    public boolean isRedirection() {
        return answer instanceof NodeAnswer.NotLeader || answer instanceof NodeAnswer.Unsure;
    }

    /// Whether the node leaves a request that stands for several steps to the client, as one that does not know the request does.
    public boolean isDeclined() {
        return timeMicros == 0 && answer instanceof NodeAnswer.Invalid;
    }

    public static Response decode(byte[] bytes) {
        return Decoder.read(bytes,
                in -> new Response(in.i64(), NodeAnswer.decode(in), in.hasMore() ? LogPosition.decode(in) : LogPosition.NONE));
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
