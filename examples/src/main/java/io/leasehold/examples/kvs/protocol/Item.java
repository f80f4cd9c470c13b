package io.leasehold.examples.kvs.protocol;

import io.leasehold.structures.Codec;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/// What the map associates with a key.
///
/// Whoever changes an item gives it a version that no item ever had, so that comparing items compares versions. Only the expiry is
/// changed without: two items of one version have the same content.
///
/// @param flags what the client wants to know about the data; the server does not care
/// @param version the *cas unique* of the protocol
/// @param expiresAtMillis when it expires, in milliseconds since 1970 by the clocks of the servers; 0 for never
/// @param data the value; not copied, not to be changed
public record Item(int flags, long version, long expiresAtMillis, byte[] data) {
    /// The greatest value. As in memcached, what is stored along with it counts towards the limit of 1 MiB.
    public static final int DATA_BYTES_MAX = (1 << 20) - Layout.HEADER_BYTES;
    /// Items as the map stores them.
    public static final Codec<Item> CODEC = new Layout();
    /// Keys: strings of one byte each character, since a key of the protocol is bytes.
    public static final Codec<String> KEY_CODEC = new KeyBytes();

    /// Whether it is as good as absent.
    public boolean hasExpired(long nowMillis) {
        return expiresAtMillis != 0 && nowMillis >= expiresAtMillis;
    }

    /// The same content with another expiry.
    public Item expiringAt(long millis) {
        return new Item(flags, version, millis, data);
    }

    /// An item in the map, little-endian:
    ///
    /// ```
    ///   0       4               12              20
    ///   +-------+---------------+---------------+------------- - -
    ///   | flags | version       | expires, ms   | data
    ///   +-------+---------------+---------------+------------- - -
    /// ```
    private static final class Layout implements Codec<Item> {
        static final int HEADER_BYTES = 20;
        private static final int VERSION_AT = 4;
        private static final int EXPIRY_AT = 12;
        private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);
        private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

        @Override
        public String name() {
            return "kvs.item/1";
        }

        @Override
        public int encodedBytes(Item item) {
            return HEADER_BYTES + item.data.length;
        }

        @Override
        public void encode(Item item, MemorySegment into) {
            into.set(INT, 0, item.flags);
            into.set(LONG, VERSION_AT, item.version);
            into.set(LONG, EXPIRY_AT, item.expiresAtMillis);
            MemorySegment.copy(item.data, 0, into, ValueLayout.JAVA_BYTE, HEADER_BYTES, item.data.length);
        }

        @Override
        public Item decode(MemorySegment from) {
            return new Item(from.get(INT, 0), from.get(LONG, VERSION_AT), from.get(LONG, EXPIRY_AT),
                    from.asSlice(HEADER_BYTES).toArray(ValueLayout.JAVA_BYTE));
        }
    }

    private static final class KeyBytes implements Codec<String> {
        @Override
        public String name() {
            return "kvs.key/1";
        }

        @Override
        public int encodedBytes(String key) {
            return key.length();
        }

        @Override
        public void encode(String key, MemorySegment into) {
            MemorySegment.copy(key.getBytes(StandardCharsets.ISO_8859_1), 0, into, ValueLayout.JAVA_BYTE, 0, key.length());
        }

        @Override
        public String decode(MemorySegment from) {
            return new String(from.toArray(ValueLayout.JAVA_BYTE), StandardCharsets.ISO_8859_1);
        }
    }
}
