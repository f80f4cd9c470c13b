package io.leasehold.structures.internal.format.queue;

import java.nio.ByteBuffer;

/// Where an element is, and who held it when it was looked at.
///
/// @param segment pointer to its segment
/// @param position its slot
/// @param hold the slot's `hold`
/// @param runAt the slot where its run begins
/// @param run the word of the run
public record ElementPlace(long segment, int position, long hold, int runAt, long run) {
    /// Its length in a call.
    public static final int BYTES = 3 * Long.BYTES + 2 * Integer.BYTES;

    public static ElementPlace get(ByteBuffer from) {
        return new ElementPlace(from.getLong(), from.getInt(), from.getLong(), from.getInt(), from.getLong());
    }

    public void put(ByteBuffer into) {
        into.putLong(segment).putInt(position).putLong(hold).putInt(runAt).putLong(run);
    }

    /// The same element with another holder.
    public ElementPlace heldBy(long newHold) {
        return new ElementPlace(segment, position, newHold, runAt, run);
    }

    /// Its number in its block.
    public int index() {
        return position - runAt;
    }
}
