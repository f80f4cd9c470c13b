package io.leasehold.lease.internal.client.lookup;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/// Remembers the words of the named memory that a cluster's session and its successors have opened. They are only hints. Thread-safe.
public final class RecentLives {

    private static final int NAMES_MAX = 1024;

    private final Map<String, Long> wordsByName = new ConcurrentHashMap<>();

    public void add(String name, long word) {
        if (wordsByName.size() >= NAMES_MAX) {
            wordsByName.clear();
        }
        wordsByName.put(name, word);
    }

    /// Returns the word that it has forgotten, or 0.
    public long remove(String name) {
        return Objects.requireNonNullElse(wordsByName.remove(name), 0L);
    }
}
