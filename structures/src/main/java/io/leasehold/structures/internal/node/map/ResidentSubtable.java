package io.leasehold.structures.internal.node.map;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.map.BlockBuffer;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.format.map.HeaderWord;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.format.map.SubtableShape;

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

    ResidentSubtable(ResidentMemory memory, ResidentDirectory directory, SubtableShape shape) {
        this.memory = memory;
        this.directory = directory;
        words = new long[shape.words()];
        hashes = new long[shape.words()];
    }

    /// Reads the subtable that the directory has for `hash`, and declines if its keys have moved.
    void read(long hash) {
        long entry = directory.entry(hash);
        address = MapRoot.entrySubtable(entry);
        depth = Math.min(MapRoot.entryDepth(entry) & 0xff, HashBits.DEPTH_MAX);
        suffix = HashBits.suffix(hash, depth);
        memory.read(address, words, 0, words.length);
        for (int i = 0; i < words.length; i += SubtableShape.BUCKET_WORDS) {
            if (words[i] != HeaderWord.live(depth, suffix)) {
                throw new Declined("a client is replacing the subtable");
            }
        }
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

    /// Declines unless the engine is as free to replace the subtable as a client with an exclusive lease would be.
    void requireReplaceable() {
        if (memory.isLocked(address, bytes())) {
            throw new Declined("a client holds the subtable");
        }
        if (SubtableShape.hasFrozenSlot(words)) {
            throw new Declined("a client has begun to replace the subtable");
        }
        directory.requireSettled(address, depth, suffix);
    }

    /// Freezes all slots, after which [#words] holds them as they stay.
    void freeze() {
        for (int i = 0; i < words.length; i++) {
            for (int attempts = 0; !SubtableShape.isHeader(i) && !SlotWord.isFrozen(words[i]); attempts++) {
                if (attempts == FREEZE_ATTEMPTS_MAX) {
                    throw new Declined("a slot keeps changing");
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

    /// The hash of the entry at `index`.
    long hash(int index) {
        long hash = hashes[index];
        if (HashBits.fingerprint(hash) != SlotWord.fingerprint(words[index]) || HashBits.suffix(hash, depth) != suffix) {
            throw new Declined("a slot leads to an entry of another subtable");
        }
        return hash;
    }

    void forward(long header) {
        for (int i = 0; i < words.length; i += SubtableShape.BUCKET_WORDS) {
            memory.setWord(addressOf(i), header);
        }
    }

    void flipAndRetire(long header) {
        directory.flip(depth, suffix, header);
        memory.retire(address, bytes());
    }
}
