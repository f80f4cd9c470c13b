package io.leasehold.structures.internal.protocol.map;

import java.util.List;

/// Defines the calls by which a node runs the operations of a map.
///
/// ```
/// operations = time count:u8 (kind:u8 life:u64 key:bytes value:bytes [expected:bytes])*
/// results    = time (outcome:u8 word:u64 slot:u64 blockBytes:u32 previous:bytes)*
/// expiry     = time 0:u8 suffix:u32        results = time depth:u8 entries:u32 removed:u32
/// time       = 0:u8 0:u64 | 1:u8 nanos:u64
/// ```
/// The results say where each entry is, which only 0.2.0 clients use. A 0.2.0 node takes 64 operations at most, and neither the two kinds
/// with an expected value nor an expiry.
///
/// A complete node also takes these, and [ScanPage]. A batch has longer entries and more operations, and its results no addresses.
///
/// ```
/// batch      = -1:u8 time count:u16 (kind:u8 life:u64 key:bytes value:bytes [expected:bytes])*
/// results    = time (outcome:u8 previous:bytes)*
/// size       = -3:u8                       results = entries:u64
/// janitor    = -4:u8 isDue:u8 expected:u64 desired:u64      results = isMade:u8
/// ```
/// The last is a CAS of the janitor's cursor or due time. An expiry in a query removes nothing.
///
/// A node with the feature `COMPOUND_CALLS` removes the entries from a [position][ScanPage] to before `next`, and maybe some at `next`.
/// At the position 0 it also ends the loads of a cache.
///
/// ```
/// clear      = -5:u8 position:u32          results = next:u32 removed:u32
/// ```
/// It also tells how long an entry still lives, which is 0 for ever and -1 without one, and takes [ManagedCallCodes#KEEP_LIFE] in any map.
///
/// ```
/// life       = -6:u8 time key:bytes        results = time nanos:i64
/// ```
public final class MapProtocol {
    /// The code of a kind is its index here.
    public static final List<ChangeKind> KINDS = List.of(ChangeKind.GET, ChangeKind.CONTAINS, ChangeKind.PUT, ChangeKind.SET,
            ChangeKind.PUT_IF_ABSENT, ChangeKind.REPLACE, ChangeKind.REMOVE, ChangeKind.DELETE, ChangeKind.REPLACE_EQUAL,
            ChangeKind.REMOVE_EQUAL);
    /// In place of a count.
    public static final int EXPIRE = 0;

    /// In place of the first byte of a time.
    public static final byte BATCH = -1;
    public static final byte SCAN = -2;
    public static final byte SIZE = -3;
    public static final byte JANITOR = -4;
    public static final byte CLEAR = -5;
    public static final byte LIFE = -6;

    public static final byte NOT_RUN = 0;
    public static final byte ABSENT = 1;
    public static final byte PRESENT = 2;
    /// The entry has other bytes than the expected ones, and the result holds them.
    public static final byte DIFFERENT = 3;

    public static final int TIME_BYTES = 1 + Long.BYTES;
    public static final int LOCATION_BYTES = 2 * Long.BYTES + Integer.BYTES;
    /// Without the previous value itself.
    public static final int RESULT_BYTES = 1 + LOCATION_BYTES + Integer.BYTES;
    public static final int OPERATION_BYTES = 1 + Long.BYTES + 2 * Integer.BYTES;

    private MapProtocol() {
    }
}
