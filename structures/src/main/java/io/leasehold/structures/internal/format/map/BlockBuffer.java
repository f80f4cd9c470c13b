package io.leasehold.structures.internal.format.map;

import static io.leasehold.structures.internal.format.map.KeyValueBlock.HEADER_BYTES;

import io.leasehold.lease.internal.resident.ResidentMemory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Holds one [KeyValueBlock] on the Java heap, for the resident engine. A client may change a block in the node's memory at any time, so
/// the engine checks and uses only such a copy. It is reused from block to block, and allocates only to grow. Not thread-safe.
public final class BlockBuffer {
    /// The array of a longer block is soon [given up][#trim], so it gets little room to spare.
    private static final int LONG_BYTES = 64 << 10;

    private final CRC32C check = new CRC32C();
    private byte[] bytes = {};
    private ByteBuffer fields = ByteBuffer.wrap(bytes);
    private ByteBuffer value = ByteBuffer.wrap(bytes);
    private int length;
    private int keyBytes;
    private int valueBytes;
    /// Where the value lies if it has not been copied here.
    private byte @Nullable [] longValue;
    private int longValueAt;

    public static long hashAddress(long block) {
        return block + KeyValueBlock.HASH_OFFSET;
    }

    public static long readExpiry(ResidentMemory memory, long block) {
        return memory.word(block + KeyValueBlock.EXPIRY_OFFSET);
    }

    public static int readKeyBytes(ResidentMemory memory, long block) {
        int stored = (int) memory.word(block + KeyValueBlock.KEY_LENGTH_OFFSET);
        return Math.clamp(stored, 0, KeyValueBlock.KEY_BYTES_MAX);
    }

    private void resize(int newLength) {
        length = newLength;
        longValue = null;
        if (bytes.length < length) {
            bytes = new byte[length < LONG_BYTES ? Integer.highestOneBit(length) * 2 : length + length / 8];
            fields = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
            value = ByteBuffer.wrap(bytes);
        }
    }

    /// Copies the first bytes of a block, at least its header.
    public void read(ResidentMemory memory, long block, int lengthBytes) {
        resize(Math.max(HEADER_BYTES, lengthBytes));
        memory.read(block, bytes, 0, length);
        keyBytes = fields.getInt(KeyValueBlock.KEY_LENGTH_OFFSET);
        valueBytes = fields.getInt(KeyValueBlock.VALUE_LENGTH_OFFSET);
    }

    public void write(ResidentMemory memory, long block) {
        memory.write(block, bytes, 0, length);
        if (longValue != null) {
            memory.write(block + length, longValue, longValueAt + length - HEADER_BYTES - keyBytes, blockBytes() - length);
        }
    }

    /// Begins a block with a key and a value; [#seal] must follow.
    public void fill(byte[] key, int keyAt, int keyBytes, byte[] value, int valueAt, int valueBytes) {
        fill(key, keyAt, keyBytes, value, valueAt, valueBytes, valueBytes);
    }

    /// As [#fill], but it copies only the first bytes of the value, up to a word's end. The rest must stay until the block is written.
    public void fillInPart(byte[] key, int keyAt, int keyBytes, byte[] value, int valueAt, int valueBytes) {
        fill(key, keyAt, keyBytes, value, valueAt, valueBytes, Math.min(valueBytes, -keyBytes & (Long.BYTES - 1)));
        longValue = value;
        longValueAt = valueAt;
    }

    private void fill(byte[] key, int keyAt, int keyBytes, byte[] value, int valueAt, int valueBytes, int copiedBytes) {
        resize(KeyValueBlock.bytes(keyBytes, copiedBytes));
        this.keyBytes = keyBytes;
        this.valueBytes = valueBytes;
        fields.putInt(KeyValueBlock.KEY_LENGTH_OFFSET, keyBytes).putInt(KeyValueBlock.VALUE_LENGTH_OFFSET, valueBytes);
        System.arraycopy(key, keyAt, bytes, HEADER_BYTES, keyBytes);
        System.arraycopy(value, valueAt, bytes, HEADER_BYTES + keyBytes, copiedBytes);
    }

    /// Begins a block with the key and the value of another; [#seal] must follow.
    public void fill(BlockBuffer other) {
        fill(other.bytes, HEADER_BYTES, other.keyBytes, other.bytes, HEADER_BYTES + other.keyBytes, other.valueBytes);
    }

    /// Lets go of the block and its array, if that is longer than `lengthBytes`.
    public void trim(int lengthBytes) {
        longValue = null;
        if (bytes.length > lengthBytes) {
            bytes = new byte[0];
            resize(HEADER_BYTES);
        }
    }

    /// Completes the header.
    ///
    /// @param firstWord see [#firstWord(short, short)]
    public void seal(long firstWord, long hash, long expiry) {
        fields.putLong(0, firstWord).putLong(KeyValueBlock.HASH_OFFSET, hash).putLong(KeyValueBlock.EXPIRY_OFFSET, expiry);
        fields.putInt(KeyValueBlock.VALUE_CHECK_OFFSET, valueCheck()).putInt(KeyValueBlock.KEY_CHECK_OFFSET, keyCheck());
    }

    /// The word with the format and the codecs, which all blocks of a map begin with.
    public static long firstWord(short keyCodec, short valueCodec) {
        return KeyValueBlock.FORMAT | Short.toUnsignedLong(keyCodec) << (Byte.SIZE * KeyValueBlock.KEY_CODEC_OFFSET)
                | Short.toUnsignedLong(valueCodec) << (Byte.SIZE * KeyValueBlock.VALUE_CODEC_OFFSET);
    }

    public long firstWord() {
        return fields.getLong(0);
    }

    public long hash() {
        return fields.getLong(KeyValueBlock.HASH_OFFSET);
    }

    public long expiry() {
        return fields.getLong(KeyValueBlock.EXPIRY_OFFSET);
    }

    public int keyBytes() {
        return keyBytes;
    }

    public int valueBytes() {
        return valueBytes;
    }

    /// The length of the whole block, if it [has possible lengths][#hasLengths()].
    public int blockBytes() {
        return KeyValueBlock.bytes(keyBytes, valueBytes);
    }

    public boolean hasLengths() {
        return keyBytes >= 0 && keyBytes <= KeyValueBlock.KEY_BYTES_MAX && valueBytes >= 0
                && valueBytes <= KeyValueBlock.ROW_BYTES_MAX;
    }

    /// Whether header and key were read, and are as they were sealed.
    public boolean isKeyIntact() {
        return hasLengths() && HEADER_BYTES + keyBytes <= length && fields.getInt(KeyValueBlock.KEY_CHECK_OFFSET) == keyCheck();
    }

    /// The same for the value of a block whose key is intact.
    public boolean isValueIntact() {
        return blockBytes() <= length && fields.getInt(KeyValueBlock.VALUE_CHECK_OFFSET) == valueCheck();
    }

    public boolean hasKey(byte[] key, int at, int lengthBytes) {
        return Arrays.equals(bytes, HEADER_BYTES, HEADER_BYTES + keyBytes, key, at, at + lengthBytes);
    }

    public void putValue(ByteBuffer into) {
        into.put(bytes, HEADER_BYTES + keyBytes, valueBytes);
    }

    public void putKey(ByteBuffer into) {
        into.put(bytes, HEADER_BYTES, keyBytes);
    }

    /// Whether the value has been read too.
    public boolean isWhole() {
        return blockBytes() <= length;
    }

    /// Copies the value of a block of which only the intact key has been read, and returns whether the copy is intact.
    ///
    /// @param into has an array without an offset
    @SuppressWarnings("ByteBufferBackingArray") // The buffers of calls are no slices.
    public boolean readValue(ResidentMemory memory, long block, ByteBuffer into) {
        int start = into.position();
        int valueAt = HEADER_BYTES + keyBytes;
        int inWord = valueAt % Long.BYTES;
        int edgeBytes = Math.min(valueBytes, Long.BYTES - inWord);
        byte[] word = new byte[Long.BYTES];
        memory.read(block + valueAt - inWord, word, 0, word.length);
        into.put(word, inWord, edgeBytes);
        if (valueBytes > edgeBytes) {
            memory.read(block + valueAt + edgeBytes, into.array(), into.position(), valueBytes - edgeBytes);
        }
        // A reader without locks learns only from a block's start whether that has been reused.
        memory.read(block, word, 0, word.length);
        into.position(start + valueBytes);
        return fields.getInt(KeyValueBlock.VALUE_CHECK_OFFSET) == checkOf(into.array(), start);
    }

    /// A view of the value, until the next block.
    public ByteBuffer value() {
        return value.limit(blockBytes()).position(HEADER_BYTES + keyBytes);
    }

    public byte[] copyOfKey() {
        return Arrays.copyOfRange(bytes, HEADER_BYTES, HEADER_BYTES + keyBytes);
    }

    public byte[] copyOfValue() {
        return Arrays.copyOfRange(bytes, HEADER_BYTES + keyBytes, blockBytes());
    }

    private int keyCheck() {
        check.reset();
        check.update(bytes, 0, KeyValueBlock.KEY_CHECK_OFFSET);
        check.update(bytes, HEADER_BYTES, keyBytes);
        return (int) check.getValue();
    }

    private int valueCheck() {
        return longValue != null ? checkOf(longValue, longValueAt) : checkOf(bytes, HEADER_BYTES + keyBytes);
    }

    private int checkOf(byte[] value, int at) {
        check.reset();
        check.update(value, at, valueBytes);
        return (int) check.getValue();
    }
}
