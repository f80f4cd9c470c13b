package io.leasehold.rdma.internal.soft;

import org.jspecify.annotations.Nullable;

/// Entries that a thread stays inside of from one access to the next: to enter and to leave are an atomic each, and what comes
/// together uses few keys, such as that of an index and that of what it refers to.
///
/// Whoever holds one delays its revocation. So they are held for one pass at most, over the requests that lie there and what of a ring's
/// length comes meanwhile, and never while waiting for another entry to become idle: two who did both would wait for each other.
final class KeyHold {
    /// How many are held at once: enough that the keys which READs of one frame use seldom push each other out.
    static final int PLACES = 128;

    private final KeyTable keys;
    // Kept when they are left, so that nothing has to be found or stored anew for the next pass.
    private final @Nullable KeyEntry[] entries = new KeyEntry[PLACES];
    private final int[] known = new int[PLACES];
    // A bit for each place whose entry the caller is inside of.
    private final long[] inside = new long[PLACES / Long.SIZE];

    KeyHold(KeyTable keys) {
        this.keys = keys;
    }

    /// The entry that `wanted` opens, with the caller inside until [#leave]; `null` if the key is not in force.
    @Nullable KeyEntry enter(int wanted) {
        int place = wanted >>> 8 & PLACES - 1;
        KeyEntry entry = entries[place];
        if (entry != null && (inside[place / Long.SIZE] & 1L << place) != 0) {
            // It may have been revoked meanwhile; whoever did that waits for us.
            if (known[place] == wanted && entry.isInForce(wanted)) {
                return entry;
            }
            inside[place / Long.SIZE] &= ~(1L << place);
            entry.leave();
        }
        if (entry == null || known[place] != wanted) {
            entry = keys.find(wanted);
            if (entry == null) {
                return null;
            }
            entries[place] = entry;
            known[place] = wanted;
        }
        if (!entry.enter(wanted)) {
            if (!entry.isValid(wanted)) {
                return null;
            }
            // Whoever has paused it may be waiting for another that is held here.
            leave();
            if (!entry.enterAfterPause(wanted)) {
                return null;
            }
        }
        inside[place / Long.SIZE] |= 1L << place;
        return entry;
    }

    /// Leaves all of them.
    void leave() {
        for (int i = 0; i < inside.length; i++) {
            for (long left = inside[i]; left != 0; left &= left - 1) {
                KeyEntry entry = entries[i * Long.SIZE + Long.numberOfTrailingZeros(left)];
                if (entry != null) {
                    entry.leave();
                }
            }
            inside[i] = 0;
        }
    }
}
