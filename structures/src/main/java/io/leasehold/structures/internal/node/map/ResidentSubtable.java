package io.leasehold.structures.internal.node.map;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.map.BlockBuffer;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.format.map.HeaderWord;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.format.map.SubtableShape;
import java.util.Arrays;

/// Holds one whole subtable, as the engine has read it. It is reused from subtable to subtable. Not thread-safe.
final class ResidentSubtable {
    /// A client that keeps changing a slot must not hold the engine.
    private static final int FREEZE_ATTEMPTS_MAX = 64;

    private final ResidentMemory memory;
    private final ResidentDirectory directory;
    final long[] words;
    private final long[] hashes;
    long address;
    int depth;
    long suffix;
    /// Where a bucket says that the keys have moved; 0 if none does.
    long movedHeader;

    ResidentSubtable(ResidentMemory memory, ResidentDirectory directory, SubtableShape shape) {
        this.memory = memory;
        this.directory = directory;
        words = new long[shape.words()];
        hashes = new long[shape.words()];
    }

    /// Reads the subtable that has the keys with `hash`. What a header leads to is complete, even while other headers are not written yet.
    void read(long hash) {
        readListed(hash);
        for (int hops = 0; movedHeader != 0; hops++) {
            if (hops == HashBits.DEPTH_MAX) {
                throw Declined.damaged("the headers lead to no subtable of the key");
            }
            readAt(HeaderWord.next(movedHeader, hash, bytes()), HeaderWord.nextDepth(movedHeader), hash);
        }
    }

    /// Reads the subtable that the directory has for `hash`, even if its keys have moved.
    void readListed(long hash) {
        long entry = directory.entry(hash);
        readAt(MapRoot.entrySubtable(entry), MapRoot.entryDepth(entry) & 0xff, hash);
    }

    private void readAt(long subtable, int statedDepth, long hash) {
        address = subtable;
        depth = Math.min(statedDepth, HashBits.DEPTH_MAX);
        suffix = HashBits.suffix(hash, depth);
        memory.read(address, words, 0, words.length);
        movedHeader = 0;
        for (int i = 0; i < words.length; i += SubtableShape.BUCKET_WORDS) {
            if (HeaderWord.isMoved(words[i]) && Math.abs(HeaderWord.nextDepth(words[i]) - depth) <= 1) {
                movedHeader = words[i];
            } else if (words[i] != HeaderWord.live(depth, suffix)) {
                throw Declined.damaged("a bucket has the header of another subtable");
            }
        }
    }

    /// Whether a client or the engine has begun to replace it.
    boolean hasBegun() {
        return movedHeader != 0 || SubtableShape.hasFrozenSlot(words);
    }

    boolean isEntry(int index) {
        return !SubtableShape.isHeader(index) && SlotWord.isCommitted(words[index]);
    }

    long addressOf(int index) {
        return address + (long) index * Long.BYTES;
    }

    int bytes() {
        return words.length * Long.BYTES;
    }

    /// See [ResidentDirectory#stray].
    long stray() {
        return directory.stray(address, depth, suffix);
    }

    /// Freezes all slots, after which [#words] holds them as they stay.
    void freeze() {
        for (int i = 0; i < words.length; i++) {
            for (int attempts = 0; !SubtableShape.isHeader(i) && !SlotWord.isFrozen(words[i]); attempts++) {
                if (attempts == FREEZE_ATTEMPTS_MAX) {
                    throw Declined.busy("a slot keeps changing");
                }
                long frozen = SlotWord.freeze(words[i]);
                words[i] = memory.compareAndSet(addressOf(i), words[i], frozen) ? frozen : memory.word(addressOf(i));
            }
        }
    }

    /// Reads the hashes of all entries, for [#hash].
    void readHashes() {
        for (int i = 0; i < words.length; i++) {
            hashes[i] = isEntry(i) ? BlockBuffer.hashAddress(SlotWord.address(words[i])) : address;
        }
        memory.gather(hashes, hashes.length);
    }

    /// Reads the hashes of the entries from a [position][HashBits#position] on, for [#sortedHash], and returns how many there are.
    int sortHashes(int from) {
        int entries = 0;
        for (int i = 0; i < words.length; i++) {
            if (isEntry(i)) {
                hashes[entries++] = BlockBuffer.hashAddress(SlotWord.address(words[i]));
            }
        }
        memory.gather(hashes, entries);
        int count = 0;
        for (int i = 0, entry = 0; entry < entries; i++) {
            if (isEntry(i)) {
                long hash = hashes[entry++];
                requireOwn(i, hash);
                if (HashBits.position(hash) >= from) {
                    // A position is the low bits of a hash in reverse, and has no sign.
                    hashes[count++] = Long.reverse(hash) ^ Long.MIN_VALUE;
                }
            }
        }
        Arrays.sort(hashes, 0, count);
        return count;
    }

    /// One of those hashes, in the order of their positions.
    long sortedHash(int rank) {
        return Long.reverse(hashes[rank] ^ Long.MIN_VALUE);
    }

    /// The hash of the entry at `index`.
    long hash(int index) {
        requireOwn(index, hashes[index]);
        return hashes[index];
    }

    /// Declines unless an entry with `hash` belongs at `index`.
    void requireOwn(int index, long hash) {
        if (HashBits.fingerprint(hash) != SlotWord.fingerprint(words[index]) || HashBits.suffix(hash, depth) != suffix) {
            throw Declined.damaged("a slot leads to an entry of another subtable");
        }
    }

    void forward(long header) {
        for (int i = 0; i < words.length; i += SubtableShape.BUCKET_WORDS) {
            memory.setWord(addressOf(i), header);
        }
    }

    void flipAndRetire(long header) {
        directory.flip(address, depth, suffix, header);
        memory.retire(address, bytes());
    }
}
