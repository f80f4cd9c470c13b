package io.leasehold.structures.internal.format.map;

import static io.leasehold.structures.internal.format.map.KeyValueBlock.HEADER_BYTES;

import io.leasehold.lease.internal.resident.HeapView;
import io.leasehold.lease.internal.resident.HeapView.Space;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Looks a key up through a [HeapView], in straight-line code that writes no shared word. Thread-safe.
///
/// Whatever it reads may be stale or forged, so it checks each pointer against the view and each block against its checksums. It takes no
/// step to mend anything, and leaves all that is unusual to a call.
@SuppressWarnings("ReferenceEquality") // It tells outcomes by the identity of arrays, so that a lookup allocates only what it copies.
public final class ViewLookup {
    /// In place of a value: the view has lacked something, or writers have kept disturbing the read.
    public static final byte[] FAILED = {};

    /// In place of a value that was not asked for.
    private static final byte[] PRESENT = {};
    private static final int ATTEMPTS = 3;
    // In place of a slot's word. A committed one has a block, and is not tentative.
    private static final long NO_SLOT = 0;
    private static final long UNREADABLE = -1;

    private final HeapView view;
    final SubtableShape shape;
    /// It holds the directory of all but the largest maps.
    private final @Nullable Space rootSpace;
    private final long depthAddress;
    private final long firstWord;
    private final LongPredicate mayBePast;
    private final LongPredicate isPast;

    /// @param mayBePast says whether a call could find an entry with this expiry expired
    /// @param isPast says whether it would
    public ViewLookup(HeapView view, MapRoot root, String keyCodec, String valueCodec, LongPredicate mayBePast, LongPredicate isPast) {
        this.view = view;
        rootSpace = view.find(root.address(), Long.BYTES);
        shape = root.shape();
        depthAddress = root.depthAddress();
        firstWord = BlockBuffer.firstWord(KeyValueBlock.codecId(keyCodec), KeyValueBlock.codecId(valueCodec));
        this.mayBePast = mayBePast;
        this.isPast = isPast;
    }

    public HeapView view() {
        return view;
    }

    /// Returns a copy of the key's value, `null` if it has none, or [#FAILED].
    public byte @Nullable [] find(byte[] key, long hash, boolean withValue) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            long since = view.begin();
            byte[] value = lookUp(since, key, hash, withValue);
            if (value != FAILED && view.isValid(since)) {
                return value;
            }
        }
        return FAILED;
    }

    private byte @Nullable [] lookUp(long since, byte[] key, long hash, boolean withValue) {
        long subtable = subtableOf(hash);
        for (int hops = 0; hops <= HashBits.DEPTH_MAX; hops++) {
            Space index = view.find(subtable, shape.bytes());
            if (index == null) {
                break;
            }
            ByteBuffer words = index.bytes();
            int first = index.at(subtable) + SubtableShape.offset(shape.first(hash));
            int second = index.at(subtable) + SubtableShape.offset(shape.second(hash));
            long slot = search(since, words, first, hash);
            slot = slot != NO_SLOT ? slot : search(since, words, second, hash);
            // A word that is not frozen is the entry, whatever the headers say.
            long header = slot != NO_SLOT && !SlotWord.isFrozen(slot) ? 0 : foreignHeader(words, first, second, hash);
            if (header == 0) {
                return slot == NO_SLOT ? null : slot == UNREADABLE ? FAILED : read(since, slot, key, withValue);
            }
            if (!HeaderWord.isMoved(header)) {
                break;
            }
            subtable = HeaderWord.next(header, hash, shape.bytes());
        }
        return FAILED;
    }

    /// Returns where the directory says that the keys with `hash` are, or a negative number.
    long subtableOf(long hash) {
        long table = depthAddress;
        long depth = wordAt(table);
        if (MapRoot.movedTo(depth) != 0) {
            table = MapRoot.movedTo(depth);
            depth = wordAt(table);
        }
        return depth < 0 || depth > HashBits.DEPTH_MAX ? -1
                : MapRoot.entrySubtable(wordAt(MapRoot.entryAddress(table, HashBits.suffix(hash, (int) depth))));
    }

    /// Reads a word. If the view lacks the word, the result is a value that points outside every heap.
    private long wordAt(long address) {
        Space space = rootSpace != null && rootSpace.holds(address, Long.BYTES) ? rootSpace : view.find(address, Long.BYTES);
        long word = space == null ? UNREADABLE : space.bytes().getLong(space.at(address));
        VarHandle.acquireFence();
        return word;
    }

    /// Returns the committed word of a combined bucket whose block has `hash`.
    private long search(long since, ByteBuffer words, int combined, long hash) {
        int fingerprint = HashBits.fingerprint(hash);
        for (int left = candidates(words, combined, fingerprint); left != 0; left &= left - 1) {
            long slot = words.getLong(combined + Integer.numberOfTrailingZeros(left) * Long.BYTES);
            if (SlotWord.fingerprint(slot) == fingerprint && SlotWord.isCommitted(slot)) {
                VarHandle.acquireFence();
                long block = SlotWord.address(slot);
                Space data = view.find(block, HEADER_BYTES);
                if (data == null) {
                    return UNREADABLE;
                }
                if (data.bytes().getLong(data.at(block) + KeyValueBlock.HASH_OFFSET) == hash) {
                    return slot;
                }
                // The block may have been this key's until a moment ago.
                if (!view.hasKeptBlock(block, since)) {
                    return UNREADABLE;
                }
            }
        }
        return NO_SLOT;
    }

    /// A bit for each slot of a combined bucket that has the fingerprint. The loop has no branch that depends on the words.
    private static int candidates(ByteBuffer words, int combined, int fingerprint) {
        int bits = 0;
        for (int i = 0; i < SubtableShape.COMBINED_WORDS; i++) {
            bits |= ((SlotWord.fingerprint(words.getLong(combined + i * Long.BYTES)) ^ fingerprint) - 1) >>> (Integer.SIZE - 1) << i;
        }
        return bits & ~(1 | 1 << SubtableShape.BUCKET_WORDS);
    }

    /// Returns 0 if the key still lives in its four buckets, now that their slots have been read.
    private static long foreignHeader(ByteBuffer words, int first, int second, long hash) {
        VarHandle.acquireFence();
        for (int bucket = 0; bucket < 4; bucket++) {
            long header = words.getLong((bucket < 2 ? first : second) + bucket % 2 * SubtableShape.BUCKET_BYTES);
            if (!HeaderWord.isLive(header) || !HeaderWord.admits(header, hash)) {
                return header == 0 ? UNREADABLE : header;
            }
        }
        return 0;
    }

    private byte @Nullable [] read(long since, long slot, byte[] key, boolean withValue) {
        long block = SlotWord.address(slot);
        Space data = view.find(block, HEADER_BYTES + key.length);
        byte[] head = data == null ? null : copyHead(data, slot, key.length);
        // Two keys with one hash are too rare for a way of their own.
        if (data == null || head == null || !Arrays.equals(head, HEADER_BYTES, head.length, key, 0, key.length)) {
            return FAILED;
        }
        long expiry = expiryOf(data, block);
        if (expiry != 0 && view.hasKeptBlock(block, since) && mayBePast.test(expiry)) {
            // A later entry may have come before this one expired.
            return isPast.test(expiry) && isStillStored(since, slot, data.bytes().getLong(data.at(block) + KeyValueBlock.HASH_OFFSET))
                    ? null : FAILED;
        }
        byte[] value = withValue ? copyValue(data, block, key.length) : PRESENT;
        return value != null && view.hasKeptBlock(block, since) ? value : FAILED;
    }

    private boolean isStillStored(long since, long slot, long hash) {
        long subtable = subtableOf(hash);
        Space index = view.find(subtable, shape.bytes());
        return index != null && !SlotWord.isFrozen(slot) && IntStream.of(shape.first(hash), shape.second(hash))
                .anyMatch(combined -> search(since, index.bytes(), index.at(subtable) + SubtableShape.offset(combined), hash) == slot)
                && view.hasKeptBlock(SlotWord.address(slot), since);
    }

    static long expiryOf(Space data, long block) {
        return data.bytes().getLong(data.at(block) + KeyValueBlock.EXPIRY_OFFSET);
    }

    /// Copies the header and the key of a slot's block, which lie in `data`. Returns `null` unless they are intact.
    byte @Nullable [] copyHead(Space data, long slot, int keyBytes) {
        ByteBuffer bytes = data.bytes();
        int at = data.at(SlotWord.address(slot));
        int valueBytes = bytes.getInt(at + KeyValueBlock.VALUE_LENGTH_OFFSET);
        if (bytes.getLong(at) != firstWord || bytes.getInt(at + KeyValueBlock.KEY_LENGTH_OFFSET) != keyBytes || valueBytes < 0
                || valueBytes > KeyValueBlock.ROW_BYTES_MAX
                || SlotWord.unitsOf(KeyValueBlock.bytes(keyBytes, valueBytes)) != SlotWord.units(slot)) {
            return null;
        }
        byte[] head = new byte[HEADER_BYTES + keyBytes];
        bytes.get(at, head);
        CRC32C check = new CRC32C();
        check.update(head, 0, KeyValueBlock.KEY_CHECK_OFFSET);
        check.update(head, HEADER_BYTES, keyBytes);
        return (int) check.getValue() == bytes.getInt(at + KeyValueBlock.KEY_CHECK_OFFSET) ? head : null;
    }

    /// The same for the value. Its length may have changed since the header was checked.
    static byte @Nullable [] copyValue(Space data, long block, int keyBytes) {
        ByteBuffer bytes = data.bytes();
        int at = data.at(block);
        int valueBytes = bytes.getInt(at + KeyValueBlock.VALUE_LENGTH_OFFSET);
        if (valueBytes < 0 || valueBytes > Math.min(KeyValueBlock.ROW_BYTES_MAX, bytes.capacity() - at - HEADER_BYTES - keyBytes)) {
            return null;
        }
        byte[] value = new byte[valueBytes];
        bytes.get(at + HEADER_BYTES + keyBytes, value);
        CRC32C check = new CRC32C();
        check.update(value, 0, valueBytes);
        return (int) check.getValue() == bytes.getInt(at + KeyValueBlock.VALUE_CHECK_OFFSET) ? value : null;
    }
}
