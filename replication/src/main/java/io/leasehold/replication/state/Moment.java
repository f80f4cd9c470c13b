package io.leasehold.replication.state;

/// What the items of one entry share. Only the applier uses it.
final class Moment {
    final long index;
    final long timeMicros;
    /// Whether the log has the id of a term, so that no replica is of 0.3.0.
    final boolean hasTermId;
    private long roomBytes;

    Moment(long index, long timeMicros, boolean hasTermId, long roomBytes) {
        this.index = index;
        this.timeMicros = timeMicros;
        this.hasTermId = hasTermId;
        this.roomBytes = roomBytes;
    }

    long roomBytes() {
        return roomBytes;
    }

    /// Takes room for a change, and returns whether there was enough. A change that does not grow always fits.
    boolean reserve(long bytes) {
        if (bytes > 0 && bytes > roomBytes) {
            return false;
        }
        roomBytes -= bytes;
        return true;
    }
}
