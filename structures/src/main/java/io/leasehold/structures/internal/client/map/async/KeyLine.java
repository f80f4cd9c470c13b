package io.leasehold.structures.internal.client.map.async;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The operations on one key that have not begun. It is equal to any line of the same key. Not thread-safe.
final class KeyLine<K, V> implements Comparable<KeyLine<K, V>> {
    /// About what a line takes of the heap besides its key.
    static final int OVERHEAD_BYTES = 96;

    private static final Hasher64 HASHER = Hashing.xxh3_64();

    final byte[] key;
    private final int hash;
    private @Nullable KeyTurn<K, V> first;
    /// Most lines never have a second.
    private @Nullable ArrayDeque<KeyTurn<K, V>> others;

    private KeyLine(byte[] key) {
        this.key = key;
        hash = HASHER.hashBytesToInt(key);
    }

    /// A line outlives its first operation, after which the caller may change an array that was the key.
    static <K, V> KeyLine<K, V> of(K key, byte[] encoding) {
        return new KeyLine<>(key instanceof byte[] ? encoding.clone() : encoding);
    }

    @Nullable KeyTurn<K, V> first() {
        return first;
    }

    void add(KeyTurn<K, V> turn) {
        if (first == null) {
            first = turn;
        } else {
            others = others != null ? others : new ArrayDeque<>();
            others.add(turn);
        }
    }

    void removeFirst() {
        first = others == null ? null : others.poll();
    }

    void forEach(Consumer<KeyTurn<K, V>> action) {
        if (first != null) {
            action.accept(first);
        }
        if (others != null) {
            others.forEach(action);
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof KeyLine<?, ?> line && Arrays.equals(key, line.key);
    }

    @Override
    public int hashCode() {
        return hash;
    }

    /// Keeps a hash table of lines fast even if somebody chooses keys whose hashes collide.
    @Override
    public int compareTo(KeyLine<K, V> other) {
        return Arrays.compare(key, other.key);
    }
}
