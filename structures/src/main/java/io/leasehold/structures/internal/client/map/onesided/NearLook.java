package io.leasehold.structures.internal.client.map.onesided;

import io.leasehold.structures.internal.client.map.state.NearEntries;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/// What one operation has to do with the near cache. For one thread; reused from operation to operation.
final class NearLook {
    private final NearEntries entries;
    private long hash;
    private NearEntries.@Nullable Entry found;
    private long stamp;
    private long beganNanos;
    private boolean isWriting;

    NearLook(NearEntries entries) {
        this.entries = entries;
    }

    /// Begins with another key.
    ///
    /// @param writes whether the operation may change the entry, which keeps readings of about its time out until [#end()]
    /// @return what is kept of the key, or of another with the same hash; `null` if nothing, or if the operation writes
    NearEntries.@Nullable Entry begin(long newHash, boolean writes) {
        hash = newHash;
        found = null;
        if (!entries.isOn()) {
            return null;
        }
        if (writes) {
            isWriting = true;
            entries.beginWrite(hash);
            return null;
        }
        stamp = entries.stamp(hash);
        beganNanos = entries.now();
        found = entries.get(hash);
        return found;
    }

    boolean isValidated() {
        return entries.isValidated();
    }

    /// What [#begin] returned.
    NearEntries.Entry found() {
        if (found == null) {
            throw new IllegalStateException("nothing is near");
        }
        return found;
    }

    /// Keeps what the operation has read, unless it writes.
    void keep(MemorySegment block, int lengthBytes, long slot, long word, long since) {
        if (!isWriting) {
            entries.put(hash, block, lengthBytes, slot, word, since, stamp, beganNanos);
        }
    }

    /// Forgets what is kept of the key.
    void forget() {
        entries.remove(hash);
    }

    /// After the operation, whatever came of it.
    void end() {
        if (isWriting) {
            isWriting = false;
            entries.endWrite(hash);
        }
    }
}
