package io.leasehold.examples.s3.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ForwardingConcurrentMap;
import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.ObjectName;
import io.leasehold.examples.s3.protocol.S3Exception;
import io.leasehold.examples.s3.protocol.Source;
import io.leasehold.lease.NodeOptions;
import io.leasehold.structures.Leasehold;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/// A store on an embedded node, with a clock that the test moves, and servers whose operations on the maps it can intercept.
final class World implements AutoCloseable {
    static final String BUCKET = "bucket";
    static final Duration UPLOAD_TIMEOUT = Duration.ofHours(1);

    private final Leasehold client = Leasehold.builder().embedded(NodeOptions.ofMemory(64 << 20)).connect();
    private final AtomicLong millis = new AtomicLong(1_000_000);

    final Tables tables = Tables.open(client, "s3", 0);
    final ObjectStore store = server(Supplier::get);

    /// Runs an operation on a map other than that of the chunks.
    interface Interceptor {
        Object run(Supplier<?> operation);
    }

    World() {
        store.createBucket(BUCKET);
    }

    ObjectStore server(Interceptor interceptor) {
        return new ObjectStore(new Tables(intercept(tables.buckets(), interceptor), intercept(tables.leaves(), interceptor),
                intercept(tables.contents(), interceptor), intercept(tables.uploads(), interceptor), tables.chunks(), tables.reserve()),
                UPLOAD_TIMEOUT, () -> Instant.ofEpochMilli(millis.get()), UUID::randomUUID);
    }

    void reclaimAfter(Duration time) {
        millis.addAndGet(time.toMillis());
        store.reclaim();
    }

    static ObjectName name(String key) {
        return new ObjectName(BUCKET, key);
    }

    static Source source(String text) {
        byte[] bytes = text.getBytes(UTF_8);
        return new Source(new ByteArrayInputStream(bytes), bytes.length);
    }

    static void put(ObjectStore server, String key, String text) {
        try {
            server.put(name(key), Map.of(), source(text), Precondition.NONE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// The text of an object, or "absent".
    String get(String key) {
        try {
            return store.read(name(key), object -> new String(object.bytes(object.whole()).readAllBytes(), UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (S3Exception e) {
            assertThat(e.code()).isEqualTo(ErrorCode.NO_SUCH_KEY);
            return "absent";
        }
    }

    List<Head> heads() {
        return store.list(BUCKET, new Page.Query("", "", "", Integer.MAX_VALUE)).entries();
    }

    /// After all timeouts, the maps hold the objects and nothing else.
    void assertNoGarbageStays() {
        reclaimAfter(UPLOAD_TIMEOUT.multipliedBy(2));
        List<Head> heads = heads();
        assertThat(tables.contents().keySet()).containsExactlyInAnyOrderElementsOf(heads.stream().map(Head::content).toList());
        assertThat(tables.chunks().mappingCount())
                .isEqualTo(heads.stream().mapToLong(head -> Math.ceilDiv(head.sizeBytes(), Chunks.CHUNK_BYTES)).sum());
        assertThat(tables.uploads()).isEmpty();
    }

    @Override
    public void close() {
        client.close();
    }

    /// `computeIfPresent` is the interface's, so it consists of the intercepted operations.
    @SuppressWarnings("unchecked")
    private static <K, V> ConcurrentMap<K, V> intercept(ConcurrentMap<K, V> map, Interceptor interceptor) {
        return new ForwardingConcurrentMap<>() {
            @Override
            protected ConcurrentMap<K, V> delegate() {
                return map;
            }

            @Override
            public V get(Object key) {
                return (V) interceptor.run(() -> map.get(key));
            }

            @Override
            public V put(K key, V value) {
                return (V) interceptor.run(() -> map.put(key, value));
            }

            @Override
            public boolean replace(K key, V expected, V value) {
                return (Boolean) interceptor.run(() -> map.replace(key, expected, value));
            }

            @Override
            public V remove(Object key) {
                return (V) interceptor.run(() -> map.remove(key));
            }

            @Override
            public boolean remove(Object key, Object expected) {
                return (Boolean) interceptor.run(() -> map.remove(key, expected));
            }
        };
    }
}
