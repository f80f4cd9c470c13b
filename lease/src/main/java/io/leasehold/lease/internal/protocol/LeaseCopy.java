package io.leasehold.lease.internal.protocol;

import java.lang.foreign.MemorySegment;

/// A copy from one lease of a session to another, as the payload of a call. It is little-endian, and the response is empty.
///
/// ```
/// request = source:u64 sourceOffset:u64 target:u64 targetOffset:u64 length:u64
/// ```
///
/// @param sourceOffset from the start of the range of the lease `source`
/// @param targetOffset from the start of the range of the lease `target`
/// @param lengthBytes at most [LeaseAccess#BYTES_MAX]
public record LeaseCopy(long source, long sourceOffset, long target, long targetOffset, long lengthBytes) {
    public static final String PROVIDER = "leasehold.copy";
    private static final int BYTES = 5 * Long.BYTES;

    public byte[] encode() {
        byte[] request = new byte[BYTES];
        new MessageWriter(MemorySegment.ofArray(request), 0).u64(source).u64(sourceOffset).u64(target).u64(targetOffset).u64(lengthBytes);
        return request;
    }

    public static LeaseCopy decode(byte[] request) throws MalformedMessageException {
        MessageReader in = new MessageReader(MemorySegment.ofArray(request), 0);
        LeaseCopy copy = new LeaseCopy(in.u64(), in.u64(), in.u64(), in.u64(), in.u64());
        in.end();
        if (copy.lengthBytes < 0 || copy.lengthBytes > LeaseAccess.BYTES_MAX) {
            throw new MalformedMessageException("a copy of " + copy.lengthBytes + " bytes, at most " + LeaseAccess.BYTES_MAX);
        }
        return copy;
    }
}
