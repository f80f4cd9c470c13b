package io.leasehold.hibernate;

import com.google.common.hash.Hashing;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The latest changes of one region in their order, and the transactions that are about to make one. Immutable.
///
/// A process that has seen the version `v` knows that each change up to `v` was committed by then. A transaction that begins afterwards
/// reads them all from the database. So the log tells without any clock whether such a read is still current.
///
/// A new log begins at a random version, so that the versions of a lost log are not valid in its successor.
///
/// @param first the version at which the log began
/// @param floor any key may have changed up to this version
/// @param changes the version of the last change, for each key's hash that has one above the floor
record ChangeLog(long first, long floor, long last, Map<Long, Long> changes, List<Hold> holds) {
    /// Stands for all keys of the region, in place of one key's hash.
    static final long ALL_KEYS = 0;

    private static final int CHANGES_MAX = 64;

    /// A transaction has written a key to the database, and may commit at any time.
    record Hold(long transaction, long hash) {
    }

    static ChangeLog startingAt(long random) {
        long first = random >>> 2;
        return new ChangeLog(first, first, first, Map.of(), List.of());
    }

    static long hashOf(String key) {
        return Hashing.murmur3_128().hashUnencodedChars(key).asLong() | 1;
    }

    boolean has(long version) {
        return first <= version && version <= last;
    }

    /// The version from which on reads of the key are current, or [Long#MAX_VALUE] while it is held.
    long currentFrom(long hash) {
        return holds.stream().anyMatch(hold -> hold.hash == hash || hold.hash == ALL_KEYS) ? Long.MAX_VALUE
                : changes.getOrDefault(hash, floor);
    }

    ChangeLog holding(long transaction, long hash) {
        return new ChangeLog(first, floor, last, changes,
                Stream.concat(holds.stream(), Stream.of(new Hold(transaction, hash))).distinct().toList());
    }

    /// Ends the holds of a transaction, and notes a change of their keys and of `hashes`.
    ChangeLog after(long transaction, Set<Long> hashes) {
        long version = last + 1;
        Map<Long, Long> next = new HashMap<>(changes);
        hashes.forEach(hash -> next.put(hash, version));
        holds.stream().filter(hold -> hold.transaction == transaction).forEach(hold -> next.put(hold.hash, version));
        long nextFloor = next.containsKey(ALL_KEYS) ? version
                : next.values().stream().sorted(Comparator.reverseOrder()).skip(CHANGES_MAX).findFirst().orElse(floor);
        next.values().removeIf(changed -> changed <= nextFloor);
        return new ChangeLog(first, nextFloor, version, next, holds.stream().filter(hold -> hold.transaction != transaction).toList());
    }

    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(Long.BYTES * (4 + 2 * (changes.size() + holds.size())));
        out.putLong(first).putLong(floor).putLong(last).putLong(changes.size());
        changes.forEach((hash, version) -> out.putLong(hash).putLong(version));
        holds.forEach(hold -> out.putLong(hold.transaction).putLong(hold.hash));
        return out.array();
    }

    /// Returns `null` for bytes that are no log.
    static @Nullable ChangeLog decode(byte[] bytes) {
        try {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            ChangeLog log = new ChangeLog(in.getLong(), in.getLong(), in.getLong(), new HashMap<>(), new ArrayList<>());
            for (long count = in.getLong(); count > 0; count--) {
                log.changes.put(in.getLong(), in.getLong());
            }
            while (in.hasRemaining()) {
                log.holds.add(new Hold(in.getLong(), in.getLong()));
            }
            return log;
        } catch (BufferUnderflowException _) {
            return null;
        }
    }
}
