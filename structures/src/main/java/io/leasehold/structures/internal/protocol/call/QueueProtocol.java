package io.leasehold.structures.internal.protocol.call;

/// Defines the calls by which a node puts and takes the elements of a queue.
///
/// ```
/// Put    = 1:u8 count:u8 element:bytes*             results = published:u8 place
/// Take   = 2:u8                                     results = outcome:u8 place [element:bytes]
/// Claim  = 3:u8 tag:u64                             results = outcome:u8 place [element:bytes runAt:u32 run:u64 released:u64]
/// Change = 4:u8 place expected:u64 desired:u64      results = isMade:u8
/// place  = segment:u64 position:u32                 in results, the one behind the elements
/// ```
/// A 0.2.0 node knows only the first two, and only for a queue without acknowledged delivery.
///
/// A complete node also takes these, with longer elements. The last four are queries. `TakeAll` and `Probe` are not for acknowledged
/// delivery.
///
/// ```
/// PutAll  = 5:u8 count:u16 element:bytes*           results = published:u16 place [front]
/// TakeAll = 6:u8 most:u8                            results = outcome:u8 place element:bytes*
/// Probe   = 7:u8                                    results = outcome:u8 place        only EMPTY is sure
/// First   = 8:u8 withElement:u8                     results = waits:u8 [element:bytes]
/// Count   = 9:u8                                    results = waiting:u32
/// Front   = 10:u8                                   results = [front]
/// front   = place hold:u64                          the first element, if the queue is full
/// ```
public final class QueueProtocol {
    public static final byte PUT = 1;
    public static final byte TAKE = 2;
    public static final byte CLAIM = 3;
    public static final byte CHANGE = 4;
    public static final byte PUT_ALL = 5;
    public static final byte TAKE_ALL = 6;
    public static final byte PROBE = 7;
    public static final byte FIRST = 8;
    public static final byte COUNT = 9;
    public static final byte FRONT = 10;
    /// The longest element in a call to a complete node. A longer one needs a later format of the queue.
    public static final int ELEMENT_BYTES_MAX = 1 << 20;

    public static final byte EMPTY = 0;
    public static final byte TAKEN = 1;
    /// No element waited behind the one that was taken.
    public static final byte TAKEN_LAST = 2;
    /// Only a 0.2.0 node takes a damaged element.
    public static final byte DAMAGED = 3;

    public static final int PLACE_BYTES = Long.BYTES + Integer.BYTES;
    public static final int CLAIM_BYTES = Integer.BYTES + 2 * Long.BYTES;

    private QueueProtocol() {
    }
}
