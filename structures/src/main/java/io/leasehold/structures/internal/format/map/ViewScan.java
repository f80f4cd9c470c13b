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
    private static final int ANY_POSITION = -1;
    private static final int UNREADABLE = -2;

    private final ViewLookup lookup;
    private final HeapView view;
    private final Space index;
    private final int subtable;
    private final long[] slots;
    private final List<Found> found = new ArrayList<>();
    private long foundBytes;

    /// An entry, which may have expired.
    ///
    /// @param head its header, and its key from [KeyValueBlock#HEADER_BYTES] on
    @SuppressWarnings("ArrayRecordComponent") // No code compares entries.
    public record Found(byte[] head, byte[] value, long expiry) {
    }

    /// What one read has found.
    ///
    /// @param next the position that the scan goes on with
    public record Part(List<Found> entries, int next) {
    }

    private ViewScan(ViewLookup lookup, Space index, long address) {
        this.lookup = lookup;
        view = lookup.view();
        this.index = index;
        subtable = index.at(address);
        slots = new long[lookup.shape.words()];
    }

    /// Returns `null` if the view lacks something, the subtable is being split, or writers keep disturbing the read.
    public static @Nullable Part read(ViewLookup lookup, int position) {
        HeapView view = lookup.view();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            long since = view.begin();
            long address = lookup.subtableOf(HashBits.position(position));
            Space index = view.find(address, lookup.shape.bytes());
            Part part = index == null ? null : new ViewScan(lookup, index, address).read(position);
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
        int span = 1 << (HashBits.DEPTH_MAX - depth);
        int next = (from | (span - 1)) + 1;
        long[] order = selectAll(depth == 0);
        boolean isInParts = from % span != 0 || bytesOf(order) > BYTES_MAX;
        if (isInParts && !orderByPosition(order, header)) {
            return null;
        }
        for (int i = 0; i < order.length; i++) {
            int position = (int) (order[i] >>> Integer.SIZE);
            if (isInParts && foundBytes > BYTES_MAX && position != order[i - 1] >>> Integer.SIZE) {
                next = position;
                break;
            }
            if ((!isInParts || position >= from) && !take((int) order[i], header, isInParts ? position : ANY_POSITION)) {
                return null;
            }
        }
        return isWhole(header) ? new Part(found, next) : null;
    }

    /// Returns the index of each entry in the lower half of a word. A map's only subtable goes by fingerprints, so that all paths show a
    /// small map alike.
    private long[] selectAll(boolean isOnly) {
        long[] order = new long[slots.length];
        int count = 0;
        for (int i = 0; i < slots.length; i++) {
            slots[i] = index.bytes().getLong(subtable + i * Long.BYTES);
            if (!SubtableShape.isHeader(i) && SlotWord.isCommitted(slots[i])) {
                order[count++] = ((long) SlotWord.fingerprint(slots[i]) << Integer.SIZE) | i;
            }
        }
        if (isOnly) {
            Arrays.sort(order, 0, count);
        }
        return Arrays.copyOf(order, count);
    }

    private long bytesOf(long[] order) {
        long bytes = 0;
        for (long entry : order) {
            int units = SlotWord.units(slots[(int) entry]);
            bytes += units == SlotWord.LARGE ? Integer.MAX_VALUE : (long) units * Memory.GRANULE;
        }
        return bytes;
    }

    /// Puts each entry's position in the upper half, or -1 if its slot has been emptied.
    private boolean orderByPosition(long[] order, long header) {
        for (int i = 0; i < order.length; i++) {
            int position = positionOf((int) order[i], header);
            if (position == UNREADABLE) {
                return false;
            }
            order[i] = ((long) position << Integer.SIZE) | (int) order[i];
        }
        Arrays.sort(order);
        return true;
    }

    private int positionOf(int at, long header) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            long since = view.begin();
            long slot = word(at);
            if (!SlotWord.isCommitted(slot)) {
                return -1;
            }
            long block = SlotWord.address(slot);
            Space data = view.find(block, HEADER_BYTES);
            long hash = data == null ? 0 : hashOf(data, block);
            if (data != null && view.hasKeptBlock(block, since) && HeaderWord.admits(header, hash)) {
                return HashBits.position(hash);
            }
        }
        return UNREADABLE;
    }

    private static long hashOf(Space data, long block) {
        return data.bytes().getLong(data.at(block) + KeyValueBlock.HASH_OFFSET);
    }

    /// Adds the entry of a slot, unless the slot has been emptied meanwhile, or has got a key of another position than the one asked for.
    private boolean take(int at, long header, int position) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            long since = view.begin();
            long slot = word(at);
            if (!SlotWord.isCommitted(slot)) {
                return true;
            }
            long block = SlotWord.address(slot);
            Space data = view.find(block, HEADER_BYTES);
            Found entry = data == null ? null : copy(data, slot);
            long hash = data == null ? 0 : hashOf(data, block);
            if (entry != null && view.hasKeptBlock(block, since) && HeaderWord.admits(header, hash)) {
                if (position == ANY_POSITION || position == HashBits.position(hash)) {
                    found.add(entry);
                    foundBytes += entry.head.length + entry.value.length;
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
        VarHandle.acquireFence();
        boolean hasChanged = false;
        for (int i = 0; i < slots.length; i++) {
            long word = index.bytes().getLong(subtable + i * Long.BYTES);
            if (SubtableShape.isHeader(i) && word != header) {
                return false;
            }
            hasChanged |= slots[i] != word;
        }
        if (hasChanged) {
            Set<ByteBuffer> keys = new HashSet<>();
            found.removeIf(entry -> !keys.add(ByteBuffer.wrap(entry.head, HEADER_BYTES, entry.head.length - HEADER_BYTES)));
        }
        return true;
    }
}
