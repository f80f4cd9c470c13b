package io.leasehold.trials.soak;

import io.leasehold.lease.NoSuchNameException;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import io.leasehold.trials.driver.Payload;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Structures that one thread creates, fills, empties and destroys. Even numbers are maps, and odd ones are queues. Thread-safe.
final class ShortLivedStructures {
    private final Leasehold client;

    ShortLivedStructures(Leasehold client) {
        this.client = client;
    }

    /// @throws IllegalStateException if the structure does not return what it was given
    void cycle(long number, int count, int bytes) {
        if (isMap(number)) {
            try (RemoteHashMap<Integer, byte[]> map = client.map(name(number), Codec.INT, Codec.BYTES).open()) {
                IntStream.range(0, count).forEach(index -> map.set(index, Payload.of(number, index, bytes)));
                IntStream.range(0, count).forEach(index -> require(number, index, map.remove(index)));
            }
        } else {
            try (RemoteQueue<byte[]> queue = client.queue(name(number), Codec.BYTES).open()) {
                IntStream.range(0, count).forEach(index -> queue.add(Payload.of(number, index, bytes)));
                IntStream.range(0, count).forEach(index -> require(number, index, queue.poll()));
                if (queue.poll() != null) {
                    throw new IllegalStateException(name(number) + " has more than the " + count + " elements that were put");
                }
            }
        }
        destroy(number);
    }

    void destroyIfPresent(long number) {
        try {
            destroy(number);
        } catch (NoSuchNameException _) {
            // The cycle was interrupted before it created the structure, or after it destroyed it.
        }
    }

    private void destroy(long number) {
        if (isMap(number)) {
            client.destroyMap(name(number));
        } else {
            client.destroyQueue(name(number));
        }
    }

    private static void require(long number, int index, byte @Nullable [] value) {
        if (value == null || Payload.version(number, value) != index) {
            throw new IllegalStateException(name(number) + " has lost value " + index);
        }
    }

    private static boolean isMap(long number) {
        return number % 2 == 0;
    }

    private static String name(long number) {
        return "short-lived-" + number;
    }
}
