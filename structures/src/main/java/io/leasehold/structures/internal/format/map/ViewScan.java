package io.leasehold.structures.internal.format.map;

import static io.leasehold.structures.internal.format.map.KeyValueBlock.HEADER_BYTES;

import io.leasehold.lease.internal.resident.HeapView;
import io.leasehold.lease.internal.resident.HeapView.Space;
import io.leasehold.structures.internal.memory.Memory;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Reads the entries of one subtable through a [HeapView], from a [position][HashBits#position] on, as a node does for a page of a scan.
///
/// A key that is present all the while keeps its slot, so each slot is read and confirmed by itself. A busy writer then disturbs no more
/// than one entry at a time.
public final class ViewScan {
    /// A subtable with more is read in parts.
    private static final int BYTES_MAX = 1 << 20;
    private static final int ATTEMPTS = 3;

    private final ViewLookup lookup;
    private final HeapView view;
    private final Space index;
    private final int subtable;
    private final long[] slots;
    private final long[] hashes;
    private final List<Found> found = new ArrayList<>();
    private boolean isInParts;
    private long foundBytes;

    /// An entry, which may have expired.
    ///
    /// @param head its header, and its key from [KeyValueBlock#HEADER_BYTES] on
    @SuppressWarnings("ArrayRecordComponent") // No code compares entries.
    public record Found(byte[] head, byte[] value, long expiry) {
    }

    /// @param next the position that the scan goes on with
    public record Part(List<Found> entries, int next) {
    }

    private ViewScan(ViewLookup lookup, HeapView view, Space index, long address) {
        this.lookup = lookup;
        this.view = view;
        this.index = index;
        subtable = index.at(address);
        slots = new long[lookup.shape.words()];
        hashes = new long[slots.length];
    }

    /// Returns `null` if the view lacks something, the subtable is being split, or writers keep disturbing the read.
    public static @Nullable Part read(ViewLookup lookup, HeapView view, int position) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            long since = view.begin();
            long address = lookup.subtableOf(view, HashBits.position(position));
            Space index = view.find(address, lookup.shape.bytes());
            Part part = index == null ? null : new ViewScan(lookup, view, index, address).read(position);
            if (part != null && view.isValid(since)) {
                return part;
            }
        }
        return null;
    }

    private long word(int at) {
        long word = index.bytes().getLong(subtable + at * Long.BYTES);
        VarHandle.acquireFence();
        return word;
    }

    private @Nullable Part read(int from) {
        long header = word(0);
        int depth = HeaderWord.depth(header);
        if (!HeaderWord.isLive(header) || depth > HashBits.DEPTH_MAX || !HeaderWord.admits(header, HashBits.position(from))) {
            return null;
        }
        int next = (from | ((1 << (HashBits.DEPTH_MAX - depth)) - 1)) + 1;
        long[] order = select(header, from);
        for (int i = 0; order != null && i < order.length; i++) {
            int position = (int) (order[i] >>> Integer.SIZE);
            if (foundBytes > BYTES_MAX && position != order[i - 1] >>> Integer.SIZE) {
                next = position;
                break;
            }
            if (!take((int) order[i])) {
                return null;
            }
        }
        return order != null && isWhole(header) ? new Part(found, next) : null;
    }

    /// Returns the index of each entry that is due in the lower half, and in the upper what it is ordered by.
    private long @Nullable [] select(long header, int from) {
        long[] order = new long[slots.length];
        int count = 0;
        long bytes = 0;
        for (int i = 0; i < slots.length; i++) {
            if (!SubtableShape.isHeader(i) && !readHash(i, header)) {
                return null;
            }
            if (slots[i] != 0 && HashBits.position(hashes[i]) >= from) {
                order[count++] = ((long) HashBits.position(hashes[i]) << Integer.SIZE) | i;
                bytes += SlotWord.units(slots[i]) == SlotWord.LARGE ? Integer.MAX_VALUE : (long) SlotWord.units(slots[i]) * Memory.GRANULE;
            }
        }
        // A map's only subtable goes by fingerprints, so that all paths show a small map alike.
        boolean isOnly = HeaderWord.depth(header) == 0;
        for (int i = 0; bytes <= BYTES_MAX && i < count; i++) {
            order[i] = (isOnly ? (long) SlotWord.fingerprint(slots[(int) order[i]]) << Integer.SIZE : 0) | (int) order[i];
        }
        if (isOnly || bytes > BYTES_MAX) {
            Arrays.sort(order, 0, count);
        }
        isInParts = bytes > BYTES_MAX;
        return Arrays.copyOf(order, count);
    }

    private boolean readHash(int at, long header) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            long since = view.begin();
            long slot = word(at);
            if (!SlotWord.isCommitted(slot)) {
                return true;
            }
            long block = SlotWord.address(slot);
            Space data = view.find(block, HEADER_BYTES);
            long hash = data == null ? 0 : data.bytes().getLong(data.at(block) + KeyValueBlock.HASH_OFFSET);
            if (data != null && view.hasKeptBlock(block, since) && HeaderWord.admits(header, hash)) {
                slots[at] = slot;
                hashes[at] = hash;
                return true;
            }
        }
        return false;
    }

    /// Adds the entry of a slot, unless its key has left meanwhile.
    private boolean take(int at) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            long since = view.begin();
            long slot = word(at);
            if (!SlotWord.isCommitted(slot)) {
                return true;
            }
            long block = SlotWord.address(slot);
            Space data = view.find(block, HEADER_BYTES);
            Found entry = data == null ? null : copy(data, slot);
            boolean isSame = data != null && data.bytes().getLong(data.at(block) + KeyValueBlock.HASH_OFFSET) == hashes[at];
            if (entry != null && view.hasKeptBlock(block, since)) {
                if (isSame) {
                    found.add(entry);
                    foundBytes += isInParts ? entry.head.length + entry.value.length : 0;
                }
                return true;
            }
        }
        return false;
    }

    private @Nullable Found copy(Space data, long slot) {
        long block = SlotWord.address(slot);
        int keyBytes = data.bytes().getInt(data.at(block) + KeyValueBlock.KEY_LENGTH_OFFSET);
        boolean fits = keyBytes >= 0 && keyBytes <= KeyValueBlock.KEY_BYTES_MAX && view.find(block, HEADER_BYTES + keyBytes) != null;
        byte[] head = fits ? lookup.copyHead(data, slot, keyBytes) : null;
        byte[] value = head == null ? null : ViewLookup.copyValue(data, block, keyBytes);
        return head == null || value == null ? null : new Found(head, value, ViewLookup.expiryOf(data, block));
    }

    /// Confirms that no bucket has moved. If a slot has changed, a key may have been met in two, and is kept once.
    private boolean isWhole(long header) {
        boolean hasChanged = false;
        for (int i = 0; i < slots.length; i++) {
            long word = word(i);
            if (SubtableShape.isHeader(i) && word != header) {
                return false;
            }
            hasChanged |= slots[i] != 0 && slots[i] != word;
        }
        if (hasChanged) {
            Set<ByteBuffer> keys = new HashSet<>();
            found.removeIf(entry -> !keys.add(ByteBuffer.wrap(entry.head, HEADER_BYTES, entry.head.length - HEADER_BYTES)));
        }
        return true;
    }
}
