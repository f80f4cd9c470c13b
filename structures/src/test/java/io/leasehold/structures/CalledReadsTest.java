package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.RunSeed;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The queries of a hot map run without the engine's locks, and still see each entry as it was at some moment of the call.
@Timeout(180)
@Tag("system")
public final class CalledReadsTest implements RunSeed.Reported {
    private static final int KEYS = 4;
    private static final int READERS = 3;

    @AutoClose
    private final Leasehold client = Leasehold.embedded();
    private final RemoteHashMap<Integer, Long> map = client.map("m", Codec.INT, Codec.LONG).path(AccessPath.CALLS).open();
    private final AtomicLongArray written = new AtomicLongArray(KEYS);

    /// Reads the first keys on several threads, while this one takes `steps`.
    private void readDuring(int steps, Consumer<Integer> step) {
        IntStream.range(0, KEYS).forEach(key -> map.put(key, (long) key));
        AtomicBoolean isOver = new AtomicBoolean();
        List<CompletableFuture<Void>> readers = IntStream.range(0, READERS).mapToObj(reader -> CompletableFuture.runAsync(() -> {
            for (Random random = new Random(RunSeed.value() + reader); !isOver.get();) {
                int key = random.nextInt(KEYS);
                long least = written.get(key);
                Long value = map.get(key);
                if (value == null || value < least || value % KEYS != key) {
                    throw new AssertionError("key " + key + " was read as " + value + " after " + least + " was written");
                }
            }
        }, Thread.ofPlatform()::start)).toList();
        try {
            for (int i = KEYS; i < steps && readers.stream().noneMatch(CompletableFuture::isDone); i++) {
                step.accept(i);
            }
        } finally {
            isOver.set(true);
        }
        readers.forEach(CompletableFuture::join);
    }

    private void write(int value) {
        map.put(value % KEYS, (long) value);
        written.set(value % KEYS, value);
    }

    @Test
    void aReadNeverSeesABlockThatAWriteHasReused() {
        readDuring(300_000, this::write);
    }

    @Test
    void aReadFindsItsKeyThroughSplitsAndMerges() {
        readDuring(120_000, i -> {
            int other = KEYS + i % 30_000;
            Long _ = i / 30_000 % 2 == 0 ? map.put(other, 0L) : map.remove(other);
            write(i);
        });
        assertThat(map).hasSize(KEYS);
    }
}
