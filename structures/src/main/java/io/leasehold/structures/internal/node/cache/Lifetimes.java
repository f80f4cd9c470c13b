package io.leasehold.structures.internal.node.cache;

import io.leasehold.structures.internal.format.map.MapTraits;

/// Computes when the entries of a managed map expire. Times are those of the node's clock, and 0 stands for never.
record Lifetimes(MapTraits traits) {
    /// A block holds its expiry and is immutable, so a read that postpones the expiry has to copy the block. Each expiry gets a slack of a
    /// sixteenth of the time of expiry after access, so that at most 16 reads in that time make a copy.
    private static final int SLACK_PART = 16;

    /// When an entry that is written now expires however often it is read.
    ///
    /// @param lifeNanos 0 for the cache's own
    long deadlineOf(long lifeNanos, long nowNanos) {
        long nanos = lifeNanos == 0 ? traits.afterWriteNanos() : lifeNanos;
        return nanos <= 0 ? 0 : (nowNanos + nanos) | 1;
    }

    /// The expiry of an entry that is used now.
    long expiryOf(long deadline, long nowNanos) {
        long idleNanos = traits.afterAccessNanos();
        return idleNanos == 0 ? deadline : earlier(deadline, (nowNanos + idleNanos + idleNanos / SLACK_PART) | 1);
    }

    /// Whether a read has to postpone the expiry of an entry that would expire before its deadline.
    boolean needsCopy(Eviction.Tracked entry, long nowNanos) {
        return !entry.isDoomed && (traits.afterAccessNanos() == 0 || entry.expiry - nowNanos < traits.afterAccessNanos());
    }

    /// Shortens the life of an entry that was written under other settings, and returns whether it expires earlier now. One that was given
    /// more than the cache's own time keeps that.
    boolean shorten(Eviction.Tracked entry, MapTraits before, long nowNanos) {
        if (entry.deadline == 0 || entry.deadline - entry.writtenNanos <= before.afterWriteNanos() + 1) {
            entry.deadline = earlier(entry.deadline, deadlineOf(0, entry.writtenNanos));
        }
        long expiry = entry.expiry;
        entry.expiry = earlier(expiry, expiryOf(entry.deadline, nowNanos));
        return entry.expiry != expiry;
    }

    static long earlier(long one, long other) {
        return one == 0 || (other != 0 && other - one < 0) ? other : one;
    }
}
