package io.leasehold.lease.internal.protocol;

import java.lang.foreign.MemorySegment;
import java.util.UUID;

/// What a client says when it connects a queue pair: the private data of the connection request. Always 24 bytes, little-endian:
///
/// ```
///  0          4         6      7       8                          24
/// +----------+---------+------+-------+---------------------------+
/// | "LEAS"   | version | role | index |  session id               |
/// |  u32     |  u16    | u8   | u8    |  two u64, high one first  |
/// +----------+---------+------+-------+---------------------------+
/// ```
///
/// @param role what the queue pair is for
/// @param index which data or side queue pair it is, 0 to 255; [#FOR_ENGINE] for a stream that carries only calls of the engine;
///     [#FOR_RENEWALS]; [#FOR_PARKING]; else 0
/// @param session the session that it belongs to; a data queue pair is refused unless the node knows it
public record ConnectionHello(Role role, int index, UUID session) {
    /// What a queue pair is for.
    public enum Role {
        /// Requests and replies.
        CONTROL,
        /// One-sided access; the session's windows are bound to one of these.
        DATA,
        /// Calls, at a node with [Feature#CALLS].
        CALL,
        /// No queue pair, but a stream of calls, at a node with [Feature#STREAMS].
        STREAM,
        /// One-sided access beside the active data queue pair, at a node with [Feature#SIDE_PAIRS].
        SIDE
    }

    public static final int FOR_ENGINE = 1;
    /// A stream for any provider beside that of index 0, at a node with [Feature#RENEWALS].
    public static final int FOR_RENEWALS = 2;
    /// A stream for the engine's parked requests, at a node with [Feature#PARKING].
    public static final int FOR_PARKING = 3;
    /// The most side queue pairs of a session.
    public static final int SIDES_MAX = 15;

    static final int BYTES = 24;
    private static final int MAGIC = 'L' << 24 | 'E' << 16 | 'A' << 8 | 'S';
    private static final int VERSION = 1;

    /// Checks the ranges.
    public ConnectionHello {
        if (index < 0 || index > 255) {
            throw new IllegalArgumentException("index " + index + " is outside 0 to 255");
        }
    }

    public byte[] encode() {
        byte[] bytes = new byte[BYTES];
        new MessageWriter(MemorySegment.ofArray(bytes), 0).u32(MAGIC).u16(VERSION).u8(WireCode.of(role)).u8(index)
                .u64(session.getMostSignificantBits()).u64(session.getLeastSignificantBits());
        return bytes;
    }

    public static ConnectionHello decode(byte[] bytes) throws MalformedMessageException {
        MessageReader reader = new MessageReader(MemorySegment.ofArray(bytes), 0);
        int magic = reader.u32();
        int version = reader.u16();
        if (magic != MAGIC || version != VERSION) {
            throw new MalformedMessageException("no connection request of Leasehold, or of a version other than " + VERSION);
        }
        Role role = reader.oneOf(Role.values(), WireCode::of);
        int index = reader.u8();
        UUID session = new UUID(reader.u64(), reader.u64());
        reader.end();
        return new ConnectionHello(role, index, session);
    }
}
