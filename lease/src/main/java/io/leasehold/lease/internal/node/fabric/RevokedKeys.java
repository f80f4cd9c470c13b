package io.leasehold.lease.internal.node.fabric;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/// The rkeys of leases that the node ended because their memory was freed, and that their holder may still take for live.
///
/// An rkey comes back after 256 binds of its window, or sooner for regions. If the same session got it again for memory at the same
/// address, the old lease would open that memory. So the session gets none of these keys before the old lease's deadline, at which it
/// stops by itself. Not thread-safe.
public final class RevokedKeys {
    /// A session that collects more before they expire loses the oldest, which can harm only what it may lease anyway.
    private static final int KEYS_MAX = 1 << 16;

    private final Map<Integer, Long> deadlines = new LinkedHashMap<>();
    private final LongSupplier clock;

    public RevokedKeys(LongSupplier clock) {
        this.clock = clock;
    }

    public void add(int key, long deadlineNanos) {
        long now = clock.getAsLong();
        Iterator<Long> oldest = deadlines.values().iterator();
        while (oldest.hasNext() && (oldest.next() - now < 0 || deadlines.size() >= KEYS_MAX)) {
            oldest.remove();
        }
        deadlines.remove(key);
        deadlines.put(key, deadlineNanos);
    }

    boolean contains(int key) {
        Long deadlineNanos = deadlines.isEmpty() ? null : deadlines.get(key);
        return deadlineNanos != null && deadlineNanos - clock.getAsLong() >= 0;
    }

    int size() {
        return deadlines.size();
    }

    /// The session activates another queue pair, and learns from the response which of its leases live.
    public void clear() {
        deadlines.clear();
    }
}
