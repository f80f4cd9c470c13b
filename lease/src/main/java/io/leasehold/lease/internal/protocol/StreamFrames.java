package io.leasehold.lease.internal.protocol;

import io.leasehold.lease.internal.resident.ResidentCaller;

/// Version 1 of the frames on a stream of calls. They are big-endian, and the node responds in the order of the requests.
///
/// ```
/// request  = length:u32 allocation:u64 byte*     the length is that of the bytes
/// response = length:u32 byte*                    no bytes if the node has not passed the request on to its engine
/// ```
public final class StreamFrames {
    public static final int REQUEST_HEADER_BYTES = Integer.BYTES + Long.BYTES;
    public static final int RESPONSE_HEADER_BYTES = Integer.BYTES;
    public static final int REQUEST_BYTES_MAX = ResidentCaller.REQUEST_BYTES_MAX;
    public static final int RESPONSE_BYTES_MAX = 3 << 20;

    private StreamFrames() {
    }
}
