package io.leasehold.trials.soak;

import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/// The versions that one key may have. The key has one writer, whose versions increase, and any number of readers. Thread-safe.
final class KeyLedger {
    /// The length that stands for a removal.
    static final int ABSENT = 0;

    /// The lengths by version of the newest write that is known to have happened, and of later ones that may have.
    private final NavigableMap<Long, Integer> possible = new TreeMap<>(Map.of(0L, ABSENT));
    private final Set<Read> reads = new HashSet<>();
    private long lastVersion;

    /// A read in flight, which may return any version that was possible at some time since it began.
    final class Read {
        private final NavigableMap<Long, Integer> allowed = new TreeMap<>(possible);

        /// Ends the read, and returns what is wrong with its result.
        Optional<String> end(Response response) {
            synchronized (KeyLedger.this) {
                reads.remove(this);
                if (!response.isAcknowledged()) {
                    return Optional.empty();
                }
                OptionalLong result = response.result();
                Optional<Long> version = allowed.entrySet().stream()
                        .filter(write -> write.getValue() == ABSENT ? result.isEmpty() : result.equals(OptionalLong.of(write.getKey())))
                        .map(Map.Entry::getKey).findFirst();
                version.ifPresent(seen -> possible.headMap(seen).clear());
                return version.isPresent() ? Optional.empty() : Optional.of("an acknowledged write is lost or contradicted: a read found "
                        + (result.isPresent() ? "version " + result.getAsLong() : "no value") + ", but the possible versions were "
                        + allowed + " (version=length, where 0 is a removal)");
            }
        }
    }

    synchronized Read beginRead() {
        Read read = new Read();
        reads.add(read);
        return read;
    }

    /// Returns the version of the new write.
    synchronized long beginWrite(int bytes) {
        long version = ++lastVersion;
        possible.put(version, bytes);
        reads.forEach(read -> read.allowed.put(version, bytes));
        return version;
    }

    /// Ends the write, and returns what is wrong with its outcome.
    synchronized Optional<String> endWrite(long version, Response.Outcome outcome) {
        if (outcome == Response.Outcome.ACKNOWLEDGED) {
            possible.headMap(version).clear();
        } else if (outcome.hadNoEffect()) {
            if (possible.firstKey() == version) {
                return Optional.of("version " + version + " was read, although its write failed without effect");
            }
            possible.remove(version);
            reads.forEach(read -> read.allowed.remove(version));
        }
        return Optional.empty();
    }

    /// Whether no write is in doubt.
    synchronized boolean isCertain() {
        return possible.size() == 1;
    }

    synchronized int liveBytes() {
        return possible.firstEntry().getValue();
    }
}
