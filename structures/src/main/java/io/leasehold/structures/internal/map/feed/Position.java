package io.leasehold.structures.internal.map.feed;

/// How far a reader has come in an [EventLog].
///
/// @param log tells the log from that of a partition which has moved, or was created again
/// @param sequence the number of the last event that the reader has
public record Position(long log, long sequence) {
    /// It is in no log, so reading from it finds the present position.
    public static final Position NONE = new Position(0, -1);
}
