package io.leasehold.structures.internal.format.queue;

/// Where an element is, and who held it when it was looked at.
///
/// @param segment pointer to its segment
/// @param position its slot
/// @param hold the slot's `hold`
/// @param runAt the slot where its run begins
/// @param run the word of the run
public record ElementPlace(long segment, int position, long hold, int runAt, long run) {
    /// The same element with another holder.
    public ElementPlace heldBy(long newHold) {
        return new ElementPlace(segment, position, newHold, runAt, run);
    }

    /// Its number in its block.
    public int index() {
        return position - runAt;
    }
}
