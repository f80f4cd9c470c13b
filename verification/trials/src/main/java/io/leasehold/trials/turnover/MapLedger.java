package io.leasehold.trials.turnover;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.base.Verify;
import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.leasehold.structures.RemoteHashMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// Changes a range of keys that nobody else writes, and compares each result with what was acknowledged before. Not thread-safe.
final class MapLedger {
    private static final int BATCH = 20;
    private static final int LOAD_BATCH = 500;
    private static final String PADDING = " ".repeat(200);

    private final RemoteHashMap<Integer, String> map;
    private final List<Integer> keys;
    private final RandomGenerator random;
    private final Map<Integer, String> acknowledged = new HashMap<>();
    private long version;

    /// Writes each of the keys once.
    MapLedger(RemoteHashMap<Integer, String> map, int firstKey, int count, RandomGenerator random) {
        this.map = map;
        this.random = random;
        keys = IntStream.range(firstKey, firstKey + count).boxed().toList();
        Lists.partition(keys, LOAD_BATCH).forEach(this::putAll);
    }

    boolean step() {
        int index = random.nextInt(keys.size());
        int key = keys.get(index);
        switch (random.nextInt(8)) {
            case 0 -> assertEquals(acknowledged.remove(key), map.remove(key), "key " + key);
            case 1 -> {
                // A batch returns nothing, so it would cover up a loss.
                List<Integer> batch = keys.subList(index, Math.min(keys.size(), index + BATCH));
                verify(map, batch);
                putAll(batch);
            }
            case 2, 3 -> assertEquals(acknowledged.get(key), map.get(key), "key " + key);
            default -> {
                String value = nextValue(key);
                assertEquals(acknowledged.put(key, value), map.put(key, value), "key " + key);
            }
        }
        return true;
    }

    private void putAll(List<Integer> batch) {
        Map<Integer, String> entries = Maps.toMap(batch, this::nextValue);
        map.putAll(entries);
        acknowledged.putAll(entries);
    }

    private String nextValue(int key) {
        return key + "/" + ++version + PADDING;
    }

    /// Checks that `handle` has the entries of these ledgers, and no others.
    static void verifyAll(RemoteHashMap<Integer, String> handle, List<MapLedger> ledgers) {
        ledgers.forEach(ledger -> Lists.partition(ledger.keys, LOAD_BATCH).forEach(batch -> ledger.verify(handle, batch)));
        long expected = ledgers.stream().mapToLong(ledger -> ledger.acknowledged.size()).sum();
        long counted = handle.mappingCount();
        long met = Iterators.size(handle.keySet().iterator());
        Verify.verify(counted == expected && met == expected, "a map of %s entries counts %s, and iterates over %s", expected, counted,
                met);
    }

    private void verify(RemoteHashMap<Integer, String> handle, List<Integer> batch) {
        Map<Integer, String> found = handle.getAll(batch);
        batch.forEach(key -> assertEquals(acknowledged.get(key), found.get(key), "key " + key));
    }
}
