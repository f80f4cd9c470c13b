package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.Session;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;

/// A map and a queue that two clients create and change at the same time.
final class SharedData {
    private static final int KEYS = 100;
    private static final int CLIENTS = 2;
    /// The clients wait for each other after so many keys, so that their operations overlap whichever is faster.
    private static final int KEYS_PER_ROUND = 25;

    private SharedData() {
    }

    /// Adds each key to the queue once, and takes as many keys from it, which it counts in the map.
    static void contend(Session session) throws InterruptedException {
        try (var counts = counts(session); var keys = RemoteQueue.open(session, "keys", Codec.INT, StoredData.PLAIN)) {
            for (int key = 0; key < KEYS; key++) {
                if (key % KEYS_PER_ROUND == 0) {
                    int barrier = -1 - key;
                    counts.merge(barrier, 1, Integer::sum);
                    Await.until(Duration.ofSeconds(60), "the other client arrives", () -> counts.get(barrier) == CLIENTS);
                }
                keys.put(key);
                counts.merge(keys.take(), 1, Integer::sum);
            }
        }
    }

    /// Checks that no element and no update was lost or duplicated.
    static void count(Session session) {
        try (var counts = counts(session)) {
            assertThat(List.copyOf(counts.values())).hasSize(KEYS + KEYS / KEYS_PER_ROUND).hasSize(counts.size()).containsOnly(CLIENTS);
        }
    }

    private static RemoteHashMap<Integer, Integer> counts(Session session) {
        return RemoteHashMap.open(session, "counts", Codec.INT, Codec.INT, StoredData.MAP);
    }
}
