package io.leasehold.lease.internal.protocol;

import io.leasehold.lease.AccessRight;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// A two-sided READ, WRITE, CAS or FAA under a lease, as the payload of a call. It is little-endian, as is the word that an atomic returns.
///
/// ```
/// request  = verb:u8 lease:u64 offset:u64 first:u64 second:u64 byte*
/// response = the bytes read | nothing | the word before
/// ```
///
/// @param offset from the start of the lease's range
/// @param first the length of a READ, the word that a CAS expects, or the addend
/// @param second the word that a CAS stores
/// @param data what a WRITE stores
public record LeaseAccess(Verb verb, long lease, long offset, long first, long second, MemorySegment data) {
    public static final String PROVIDER = "leasehold.lease";
    /// The longest transfer, since the node's control thread copies it.
    public static final int BYTES_MAX = 64 << 10;

    private static final int HEADER_BYTES = 1 + 4 * Long.BYTES;

    /// What an access does.
    public enum Verb {
        READ(1, AccessRight.READ),
        WRITE(2, AccessRight.WRITE),
        COMPARE_AND_SWAP(3, AccessRight.ATOMIC),
        FETCH_AND_ADD(4, AccessRight.ATOMIC);

        private final int code;
        private final AccessRight right;

        Verb(int code, AccessRight right) {
            this.code = code;
            this.right = right;
        }

        /// What the lease must allow.
        public AccessRight right() {
            return right;
        }
    }

    /// How many bytes of the node's memory it touches.
    public long lengthBytes() {
        return switch (verb) {
            case READ -> first;
            case WRITE -> data.byteSize();
            case COMPARE_AND_SWAP, FETCH_AND_ADD -> Long.BYTES;
        };
    }

    public byte[] encode() {
        byte[] request = new byte[HEADER_BYTES + (int) data.byteSize()];
        MemorySegment into = MemorySegment.ofArray(request);
        new MessageWriter(into, 0).u8(verb.code).u64(lease).u64(offset).u64(first).u64(second);
        into.asSlice(HEADER_BYTES).copyFrom(data);
        return request;
    }

    public static LeaseAccess decode(byte[] request) throws MalformedMessageException {
        MemorySegment from = MemorySegment.ofArray(request);
        MessageReader in = new MessageReader(from, 0);
        LeaseAccess access = new LeaseAccess(in.oneOf(Verb.values(), verb -> verb.code), in.u64(), in.u64(), in.u64(), in.u64(),
                from.asSlice(HEADER_BYTES));
        if (access.lengthBytes() < 0 || access.lengthBytes() > BYTES_MAX || (access.verb != Verb.WRITE && in.hasMore())) {
            throw new MalformedMessageException("a " + access.verb + " of " + access.lengthBytes() + " bytes in " + request.length);
        }
        return access;
    }

    public static byte[] encodeWord(long word) {
        return ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN).putLong(word).array();
    }

    public static long decodeWord(byte[] response) {
        return ByteBuffer.wrap(response).order(ByteOrder.LITTLE_ENDIAN).getLong();
    }
}
