package io.leasehold.structures;

/// How closely leases follow what a structure does; the same structure may be opened with different protections by different
/// sessions.
public enum Protection {
    /// Leases on the chunks that hold index and blocks, kept and extended by the session. The default: no control request in the
    /// path of an operation.
    STRUCTURE,
    /// As [#STRUCTURE] for the index, and one lease for each block that is read, which opens nothing else: the tightest. Only the first
    /// access waits for the node's CPU: the session extends the lease for up to a minute, and blocks that are in use get their next one
    /// many at a time. New blocks are written under leases of some seconds, which open what this session alone has cut there. For each
    /// structure a session holds an eighth of the leases that it may hold at the node ([io.leasehold.lease.Session#maxLeases()]), but at
    /// least 32, and the oldest make room. What was replaced is used again when those who have read it need it no more, or the node has
    /// their leases expire for lack of memory.
    BLOCK,
    /// One key to all of the node's memory, and no leases: for measuring only, and only at a node that allows it. Nothing checks its
    /// accesses, so the node's policy does not bind them, and a handle that outlives its structure reads and overwrites whatever has the
    /// same addresses then. Close every such handle before the structure is destroyed.
    NONE
}
