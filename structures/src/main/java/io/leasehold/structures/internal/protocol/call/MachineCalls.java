package io.leasehold.structures.internal.protocol.call;

/// Defines the operations of [StructureCalls] on an unreplicated machine. They need the feature `MACHINES`.
///
/// ```
/// Run       = 1:u8 operation                  a query or an update; Data has the result
/// Settings  = 2:u8                            a query; Data has the spec, and Invalid says that the node lacks the type
/// Load      = 3:u8 offset:i64 byte*           an update with the next bytes of a snapshot, which end with none
/// Page      = 4:u8 export:i64 number:i64      a query; Data has the next bytes of a snapshot, and none at its end
/// Await     = 5:u8 ticket:i64                 parked; it gets the answer to the call that has got this ticket
/// Configure = 128:u8 capacity:i64 visibilityMicros:i64 maxDeliveries:i32      an update; 0 keeps a setting, and Data has the spec
/// ```
///
/// The results are a `NodeAnswer`. `Value` has the *ticket* of a call that goes on in the background, and `Unsure` says to call again.
public final class MachineCalls {
    public static final byte RUN = 1;
    public static final byte SETTINGS = 2;
    public static final byte LOAD = 3;
    public static final byte PAGE = 4;
    public static final byte AWAIT = 5;
    public static final byte CONFIGURE = StructureCalls.CONFIGURE_WORK;

    private MachineCalls() {
    }
}
