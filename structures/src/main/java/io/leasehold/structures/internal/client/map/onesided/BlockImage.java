package io.leasehold.structures.internal.client.map.onesided;

import com.dynatrace.hash4j.hashing.Hasher64;
import io.leasehold.structures.internal.client.map.state.LocationCache;
import io.leasehold.structures.internal.client.map.state.MapCodecs;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The block that an operation may write, put together in local memory: the key at once, the value when it is known. For one
/// thread; reused from operation to operation.
public final class BlockImage<K, V> {
    /// A buffer that has become longer is not kept for the next operation.
    private static final int KEPT_BYTES_MAX = 1 << 16;
    private static final int INITIAL_BYTES = 256;

    private final MapCodecs<K, V> codecs;
    private final Hasher64 hasher;
    private byte[] bytes = new byte[INITIAL_BYTES];
    private MemorySegment segment = MemorySegment.ofArray(bytes);
    private ByteBuffer buffer = ByteBuffer.wrap(bytes);
    private final CRC32C check = new CRC32C();
    private @Nullable MemorySegment keySlice;
    private int keyBytes;
    private int valueBytes;
    private long hash;
    private boolean hasValue;

    BlockImage(MapCodecs<K, V> codecs, Hasher64 hasher) {
        this.codecs = codecs;
        this.hasher = hasher;
    }

    /// Begins the block of another entry.
    ///
    /// @param stored see [Intent#storedKey()]
    /// @throws IllegalArgumentException if the key is too long
    void key(K key, @Nullable MemorySegment stored) {
        hasValue = false;
        valueBytes = 0;
        keyBytes = stored == null ? codecs.keys().encodedBytes(key) : (int) stored.byteSize();
        if (keyBytes > KeyValueBlock.KEY_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "key of " + keyBytes + " bytes is longer than the limit of " + KeyValueBlock.KEY_BYTES_MAX);
        }
        reserve(KeyValueBlock.HEADER_BYTES + keyBytes);
        if (stored == null) {
            codecs.keys().encode(key, keySlice());
        } else {
            keySlice().copyFrom(stored);
        }
        hash = hasher.hashBytesToLong(bytes, KeyValueBlock.HEADER_BYTES, keyBytes);
    }

    /// Where the key goes; the same object for keys of the same length.
    private MemorySegment keySlice() {
        MemorySegment known = keySlice;
        if (known == null || known.byteSize() != keyBytes) {
            known = segment.asSlice(KeyValueBlock.HEADER_BYTES, keyBytes);
            keySlice = known;
        }
        return known;
    }

    /// Puts the value in, in place of one that is in, and seals the block.
    ///
    /// @param stored see [Intent#storedValue()]
    /// @param expiry see `ExpiryClock`
    /// @throws IllegalArgumentException if the value is too long
    void value(V value, @Nullable MemorySegment stored, long expiry) {
        hasValue = false;
        valueBytes = stored == null ? codecs.values().encodedBytes(value) : (int) stored.byteSize();
        if (valueBytes > KeyValueBlock.VALUE_BYTES_MAX && valueBytes > codecs.valueBytesMax()) {
            throw new IllegalArgumentException(
                    "value of " + valueBytes + " bytes is longer than the limit of " + KeyValueBlock.VALUE_BYTES_MAX);
        }
        int start = KeyValueBlock.HEADER_BYTES + keyBytes;
        reserve(start + valueBytes);
        if (stored == null) {
            codecs.values().encode(value, segment.asSlice(start, valueBytes));
        } else {
            segment.asSlice(start, valueBytes).copyFrom(stored);
        }
        KeyValueBlock.seal(segment, buffer, check, codecs.keyId(), codecs.valueId(), keyBytes, valueBytes, hash, expiry);
        hasValue = true;
    }

    boolean hasValue() {
        return hasValue;
    }

    long hash() {
        return hash;
    }

    /// What stands for the key in a cache of places.
    long tag(LocationCache locations) {
        return locations.tag(bytes, KeyValueBlock.HEADER_BYTES, keyBytes);
    }

    public int keyBytes() {
        return keyBytes;
    }

    /// The length of the header and the key.
    int keyEnd() {
        return KeyValueBlock.HEADER_BYTES + keyBytes;
    }

    int blockBytes() {
        return KeyValueBlock.bytes(keyBytes, valueBytes);
    }

    public MemorySegment block() {
        return segment.asSlice(0, blockBytes());
    }

    /// Whether the intact `block` is of the same key.
    boolean hasKeyOf(MemorySegment block) {
        return KeyValueBlock.hasKey(block, segment, keyBytes, hash);
    }

    /// Lets go of a buffer that has become long.
    void trim() {
        if (bytes.length > KEPT_BYTES_MAX) {
            bytes = new byte[INITIAL_BYTES];
            segment = MemorySegment.ofArray(bytes);
            buffer = ByteBuffer.wrap(bytes);
            keySlice = null;
        }
    }

    private void reserve(int length) {
        if (length > bytes.length) {
            bytes = Arrays.copyOf(bytes, Math.max(length, 2 * bytes.length));
            segment = MemorySegment.ofArray(bytes);
            buffer = ByteBuffer.wrap(bytes);
            keySlice = null;
        }
    }
}
