package io.leasehold.rdma.internal.verbs;

/// Tracks which requests of a send queue can overtake a READ.
///
/// When the response to a READ is lost, the responder executes the READ again and checks its key again, although it may have executed
/// later requests meanwhile (`duplicate_request` and `read_reply` in Linux's `rxe_resp.c`). A fence keeps a request, and so all behind
/// it, at the requester until the earlier READs have completed. One fence after each run of READs is therefore enough.
///
/// The send lock guards this class, so it sees the requests of all threads in the order of the send queue.
final class ReadFences {
    /// A send flag of this provider that asks for a fence if one is needed. The device never sees it.
    static final int AFTER_READS = 1 << 30;

    private boolean readSinceFence;

    /// Sets the final flags of the `ibv_send_wr` that is posted next.
    ///
    /// @return whether the request has a fence
    boolean resolve(long request, int opcode) {
        int flags = RawMemory.getInt(request + Abi.SendRequest.FLAGS);
        if ((flags & AFTER_READS) != 0) {
            flags = (flags & ~AFTER_READS) | (readSinceFence ? Abi.FENCE : 0);
            RawMemory.putInt(request + Abi.SendRequest.FLAGS, flags);
        }
        boolean fenced = (flags & Abi.FENCE) != 0;
        readSinceFence = opcode == Abi.READ || (readSinceFence && !fenced);
        return fenced;
    }

    /// Notes that the device rejected resolved requests, which may have included the last fence.
    void rejected() {
        readSinceFence = true;
    }
}
