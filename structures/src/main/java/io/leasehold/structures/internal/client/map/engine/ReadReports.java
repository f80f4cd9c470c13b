package io.leasehold.structures.internal.client.map.engine;

import io.leasehold.structures.internal.client.handle.EngineRunner;
import io.leasehold.structures.internal.client.handle.Handle;
import io.leasehold.structures.internal.client.map.events.Invalidator;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.MapTraits;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Works in the background of a managed map's handle, for the reads that the node does not see. Thread-safe.
public final class ReadReports<K, V> {
    /// Threads report apart, so that they share no lock.
    private static final int REPORTERS = Math.min(32, Integer.highestOneBit(4 * Runtime.getRuntime().availableProcessors()));

    private final EngineRunner<MapEngine<K, V>> calls;
    private final Invalidator invalidator = new Invalidator();
    private final AtomicLong idleNanos = new AtomicLong(-1);
    private final AtomicReferenceArray<@Nullable HitReporter<K, V>> reporters = new AtomicReferenceArray<>(REPORTERS);

    public ReadReports(EngineRunner<MapEngine<K, V>> calls) {
        this.calls = calls;
    }

    public void add(boolean isHit, long hash, MapTraits traits) {
        int index = (int) Thread.currentThread().threadId() & (REPORTERS - 1);
        if (reporters.get(index) == null) {
            reporters.compareAndSet(index, null, new HitReporter<>(calls, idleNanos));
        }
        Objects.requireNonNull(reporters.get(index)).add(isHit, hash, traits);
    }

    /// Sends what it has, in one attempt.
    public void flush() {
        IntStream.range(0, REPORTERS).mapToObj(reporters::get).filter(Objects::nonNull).forEach(HitReporter::flush);
    }

    void keepNearCache(MapContext<K, V> used) {
        if (invalidator.isDue(used.near())) {
            // The near cache and the log must be of one heap, and the partition may have moved since the read.
            Handle<MapEngine<K, V>> handle = calls.handle();
            MapContext<K, V> context = handle.engine().context();
            invalidator.poll(context.near(), context.hasher(), after -> handle.call(false, map -> map.managedCalls().events(after, false)));
        }
    }
}
