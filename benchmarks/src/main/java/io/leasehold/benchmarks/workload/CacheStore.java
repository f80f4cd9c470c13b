package io.leasehold.benchmarks.workload;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.primitives.Ints;
import java.io.Serializable;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A bounded cache as an application has it open. Thread-safe.
public interface CacheStore extends AutoCloseable {
    int VALUE_BYTES = 100;
    /// A replay reads so many keys at once, and then stores the missing ones.
    int REPLAY_BATCH = 50;

    /// How a process reaches the cache, and empties it.
    interface Opener extends Serializable {
        CacheStore open();
    }

    byte @Nullable [] get(String key);

    void put(String key, byte[] value);

    /// Reads all keys, and returns those that have no value.
    List<String> missing(List<String> keys);

    void putAll(Map<String, byte[]> entries);

    long size();

    long evictions();

    @Override
    void close();

    /// All keys have one length, so that a bound on memory is one on entries.
    static String key(int number) {
        return "item:" + (10_000_000_000L + number);
    }

    /// Returns the hit rate.
    default double replay(int[] trace) {
        byte[] value = new byte[VALUE_BYTES];
        long misses = 0;
        for (List<Integer> batch : Lists.partition(Ints.asList(trace), REPLAY_BATCH)) {
            List<String> missed = missing(batch.stream().map(CacheStore::key).toList());
            misses += missed.size();
            putAll(Maps.toMap(missed, _ -> value));
        }
        return 1 - (double) misses / trace.length;
    }
}
