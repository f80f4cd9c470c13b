package io.leasehold.structures.internal.client.map.state;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import io.leasehold.structures.internal.format.map.BucketPair;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.memory.Memory;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Where a client last saw entries, so that it can read slot and block with one doorbell. Thread-safe, without locks.
///
/// What is found here is a guess: it is right iff the slot still holds the same word. A table of sets
/// of [#WAYS] places, which is never more than two thirds full with as many entries as were asked for; what a full set has no place for
/// goes to the next of its neighbours that has one. So hardly any push each other out; one that was pushed out comes back when it is used
/// again. The table starts with one segment, and doubles when it is half full. A place is four words:
///
/// ```
///  word   63                          40 39                                0
///        +------------------------------------------------------------------+
///    0   |           tag of the key, mixed with the other three words       |
///        +------------------------------------------------------------------+
///    1   |     address of the slot; the lowest two bits name its bucket     |
///        +------------------------------------------------------------------+
///    2   |                        word of the slot                          |
///        +------------------------------+-----------------------------------+
///    3   |       length of the block    |               since               |
///        +------------------------------+-----------------------------------+
/// ```
///
/// Writers overwrite each other's places word by word. A place that two of them wrote at once does not belong to the tag that it
/// seems to be of, since its first word was mixed with other three words than it has.
///
/// Whoever changes an entry at a remembered place does so without a look at its key, so a place must not be found for another key.
/// Hashes do not see to that: all clients know how the map hashes, and keys with the same hash can be made. Places go by *tags*, a
/// universal hash (PolymurHash) under a secret of this cache: whoever does not know it finds no two keys of n bytes with the same tag
/// but by a chance of n in 2^60.
public final class LocationCache {
    private static final int WAYS = 4;
    private static final int PLACE_WORDS = 4;
    private static final int SET_WORDS = WAYS * PLACE_WORDS;
    private static final int SET_BYTES = SET_WORDS * Long.BYTES;
    /// A larger table must fit into a part of the free Java heap, since a program may have many maps.
    private static final long UNCONDITIONAL_BYTES = 4 << 20;
    private static final int HEAP_PART = 4;
    /// Sets that help each other out: with two, one entry in fifty would have no place where the table is fullest.
    private static final int NEIGHBOURS = 8;
    /// Sets that get their memory together, when one of them is needed: most handles remember far fewer places than they may.
    private static final int SEGMENT_SETS = 64;
    /// A wrong guess at a longer block would waste more than a right one saves.
    private static final int BLOCK_BYTES_MAX = 2 << 20;
    private static final long BUCKET_MASK = 3;
    private static final int SINCE_BITS = 40;
    private static final long SINCE_MASK = (1L << SINCE_BITS) - 1;
    /// Odd numbers without a pattern; what they multiply does not cancel out.
    private static final long SLOT_FACTOR = 0x9e3779b97f4a7c15L;
    private static final long WORD_FACTOR = 0xbf58476d1ce4e5b9L;
    private static final long REST_FACTOR = 0x94d049bb133111ebL;
    private static final VarHandle WORDS = MethodHandles.arrayElementVarHandle(long[].class);

    /// Where an entry was. For one thread; reused from operation to operation.
    public static final class Location {
        private long slot;
        private long word;
        private long rest;

        /// The address of its slot.
        public long slot() {
            return slot & ~BUCKET_MASK;
        }

        /// Takes a location that does not come from the cache; the arguments are those of [LocationCache#put].
        public void set(long newSlot, long newWord, int newBlockBytes, long newSince) {
            slot = newSlot;
            word = newWord;
            // A number out of range is nothing to rely on, and no lease is older than 0.
            rest = (long) newBlockBytes << SINCE_BITS | (newSince < 0 || newSince > SINCE_MASK ? 0 : newSince);
        }

        /// The address with the bucket, as [LocationCache#put] takes it.
        public long slotWithBucket() {
            return slot;
        }

        /// Moves the guess to the same position in `subtable`, if it lies in another. A split leaves each entry at its position.
        ///
        /// @param pair located for the key
        /// @return whether it has moved
        public boolean follow(BucketPair pair, long subtable) {
            if (pair.isIn(subtable, slot())) {
                return false;
            }
            int bucket = (int) (slot & BUCKET_MASK);
            slot = pair.samePosition(subtable, slot(), bucket) | bucket;
            return true;
        }

        /// Guesses that `newWord`, which the slot was found to hold instead, is an update of the same key. Nothing vouches for the new
        /// block, so the caller must read it.
        ///
        /// @return whether that can be
        public boolean tryUpdate(long newWord) {
            if (newWord == word || !SlotWord.isCommitted(newWord) || SlotWord.isFrozen(newWord) || SlotWord.units(newWord) == SlotWord.LARGE
                    || SlotWord.fingerprint(newWord) != SlotWord.fingerprint(word)) {
                return false;
            }
            word = newWord;
            rest = (long) SlotWord.units(newWord) * Memory.GRANULE << SINCE_BITS | since();
            return true;
        }

        /// The word in the slot: committed, not frozen.
        public long word() {
            return word;
        }

        /// The length of its block.
        public int blockBytes() {
            return (int) (rest >>> SINCE_BITS);
        }

        /// `Access.since()` of the access that saw it.
        public long since() {
            return rest & SINCE_MASK;
        }
    }

    private final int setsMax;
    private final Hasher64 tagger;
    private final LongSupplier freeHeapBytes;
    private final AtomicBoolean isGrowing = new AtomicBoolean();
    private volatile Table table;

    /// The sets, in segments that get their memory when they are first needed.
    private static final class Table {
        final int sets;
        final AtomicReferenceArray<long @Nullable []> segments;
        /// About how many places are taken: threads may lose each other's updates.
        int taken;

        Table(int sets) {
            this.sets = sets;
            segments = new AtomicReferenceArray<>(Math.ceilDiv(sets, SEGMENT_SETS));
        }

        long @Nullable [] segment(long tag) {
            return sets == 0 ? null : segments.getAcquire(set(tag) / SEGMENT_SETS);
        }

        long[] make(long tag) {
            long[] words = segment(tag);
            if (words != null) {
                return words;
            }
            long[] fresh = new long[SEGMENT_SETS * SET_WORDS];
            long[] before = segments.compareAndExchange(set(tag) / SEGMENT_SETS, null, fresh);
            return before == null ? fresh : before;
        }

        private int set(long tag) {
            return (int) tag & sets - 1;
        }

        /// Where the set begins in its segment.
        int place(long tag) {
            return set(tag) % SEGMENT_SETS * SET_WORDS;
        }
    }

    /// @param entries about how many are kept at most; 0 for none
    /// @param random makes the secret
    LocationCache(int entries, RandomGenerator random) {
        this(entries, random, LocationCache::freeHeapBytes);
    }

    LocationCache(int entries, RandomGenerator random, LongSupplier freeHeapBytes) {
        this.freeHeapBytes = freeHeapBytes;
        tagger = Hashing.polymurHash2_0(random.nextLong(), random.nextLong(), random.nextLong());
        setsMax = entries == 0 ? 0 : Math.max(1, Integer.highestOneBit((int) Math.ceilDiv(entries * 3L, 2 * WAYS) * 2 - 1));
        table = new Table(Math.min(setsMax, SEGMENT_SETS));
    }

    private static long freeHeapBytes() {
        Runtime runtime = Runtime.getRuntime();
        return runtime.maxMemory() - runtime.totalMemory() + runtime.freeMemory();
    }

    /// The memory that the table takes when all its segments are in use.
    long bytes() {
        return (long) table.sets * SET_BYTES;
    }

    /// What stands for a key here, and for no other.
    public long tag(byte[] bytes, int offset, int lengthBytes) {
        return setsMax == 0 ? 0 : tagger.hashBytesToLong(bytes, offset, lengthBytes);
    }

    /// Has the place for `tag` come from memory: whoever looks for several keys touches the places of all, and waits once.
    ///
    /// @return a number without meaning, which the caller has to use, lest the compiler leave out what nobody needs
    public long touch(long tag) {
        Table now = table;
        long[] words = now.segment(tag);
        if (words == null) {
            return 0;
        }
        // A set lies in three cache lines, as an array does not begin with one.
        int set = now.place(tag);
        return (long) WORDS.getOpaque(words, set) ^ (long) WORDS.getOpaque(words, set + SET_WORDS / 2)
                ^ (long) WORDS.getOpaque(words, set + SET_WORDS - 1);
    }

    /// Looks for the entry of a key.
    ///
    /// @return whether it is known where it was; `into` says where
    public boolean find(long tag, Location into) {
        Table now = table;
        long[] words = now.segment(tag);
        if (words == null) {
            return false;
        }
        for (int i = 0; i < NEIGHBOURS; i++) {
            int set = neighbour(now.place(tag), i);
            if (find(words, set, tag, into)) {
                return true;
            }
            if (!isFull(words, set)) {
                return false;
            }
        }
        return false;
    }

    private static boolean find(long[] words, int set, long tag, Location into) {
        for (int at = set; at < set + SET_WORDS; at += PLACE_WORDS) {
            long slot = (long) WORDS.getOpaque(words, at + 1);
            long word = (long) WORDS.getOpaque(words, at + 2);
            long rest = (long) WORDS.getOpaque(words, at + 3);
            if ((long) WORDS.getOpaque(words, at) == mix(tag, slot, word, rest) && word != 0) {
                into.slot = slot;
                into.word = word;
                into.rest = rest;
                return true;
            }
        }
        return false;
    }

    private static boolean isFull(long[] words, int set) {
        for (int at = set; at < set + SET_WORDS; at += PLACE_WORDS) {
            if ((long) WORDS.getOpaque(words, at + 2) == 0) {
                return false;
            }
        }
        return true;
    }

    /// One of the sets that help `set` out, in the order in which they are asked: 0 is itself.
    private static int neighbour(int set, int number) {
        return set ^ number * SET_WORDS;
    }

    /// Remembers where the entry of a key is.
    ///
    /// @param slot as [BucketPair#withBucket] gives it
    public void put(long tag, long slot, long word, int blockBytes, long since) {
        // A number out of range: nothing for others to rely on.
        if (setsMax == 0 || since < 0 || since > SINCE_MASK || blockBytes > BLOCK_BYTES_MAX) {
            return;
        }
        Table now = table;
        put(now, tag, slot, word, (long) blockBytes << SINCE_BITS | since);
        if (now.sets < setsMax && now.taken > now.sets * WAYS / 2) {
            grow(now);
        }
    }

    /// Doubles the table. Other threads use the old one meanwhile, and what they change in it may be lost, which costs a wrong guess.
    @SuppressWarnings("ReferenceEquality") // Another thread may have replaced this very table.
    private void grow(Table old) {
        if (!isGrowing.compareAndSet(false, true)) {
            return;
        }
        try {
            long bytes = 2L * old.sets * SET_BYTES;
            if (bytes > UNCONDITIONAL_BYTES && bytes > freeHeapBytes.getAsLong() / HEAP_PART) {
                // The cache asks again when it has taken some more entries.
                old.taken -= old.sets;
            } else if (old == table) {
                Table larger = new Table(2 * old.sets);
                for (int i = 0; i < old.segments.length(); i++) {
                    copy(old.segments.getAcquire(i), larger);
                }
                table = larger;
            }
        } finally {
            isGrowing.set(false);
        }
    }

    private static void copy(long @Nullable [] words, Table into) {
        for (int at = 0; words != null && at < words.length; at += PLACE_WORDS) {
            long slot = (long) WORDS.getOpaque(words, at + 1);
            long word = (long) WORDS.getOpaque(words, at + 2);
            long rest = (long) WORDS.getOpaque(words, at + 3);
            if (word != 0) {
                // Mixing twice gives the tag back, or one of no key if the place was torn.
                put(into, mix((long) WORDS.getOpaque(words, at), slot, word, rest), slot, word, rest);
            }
        }
    }

    private static void put(Table into, long tag, long slot, long word, long rest) {
        long[] words = into.make(tag);
        int at = place(words, into.place(tag), tag);
        if (!isOf(words, at, tag)) {
            into.taken++;
        }
        if ((long) WORDS.getOpaque(words, at + 3) != rest || (long) WORDS.getOpaque(words, at + 2) != word
                || (long) WORDS.getOpaque(words, at) != mix(tag, slot, word, rest)) {
            WORDS.setOpaque(words, at + 1, slot);
            WORDS.setOpaque(words, at + 2, word);
            WORDS.setOpaque(words, at + 3, rest);
            WORDS.setOpaque(words, at, mix(tag, slot, word, rest));
        }
    }

    /// The place for an entry: the one that its key has already, one that is free, or one that is taken from another.
    private static int place(long[] words, int set, long tag) {
        for (int i = 0; i < NEIGHBOURS; i++) {
            int place = placeIn(words, neighbour(set, i), tag);
            if (place >= 0) {
                return place;
            }
        }
        // Bits of the tag that choose no set: keys that push each other out do so at different places.
        return set + (int) (tag >>> Long.SIZE - 2) * PLACE_WORDS;
    }

    /// The place in `set` that a key has already, or one that is free; negative if there is neither.
    private static int placeIn(long[] words, int set, long tag) {
        int free = -1;
        for (int at = set; at < set + SET_WORDS; at += PLACE_WORDS) {
            if (isOf(words, at, tag)) {
                return at;
            }
            if (free < 0 && (long) WORDS.getOpaque(words, at + 2) == 0) {
                free = at;
            }
        }
        return free;
    }

    /// Forgets where the entry of a key was.
    public void remove(long tag) {
        Table now = table;
        long[] words = now.segment(tag);
        if (words == null) {
            return;
        }
        for (int i = 0; i < NEIGHBOURS; i++) {
            remove(now, words, neighbour(now.place(tag), i), tag);
        }
    }

    private static void remove(Table from, long[] words, int set, long tag) {
        for (int at = set; at < set + SET_WORDS; at += PLACE_WORDS) {
            if (isOf(words, at, tag)) {
                WORDS.setOpaque(words, at + 2, 0);
                from.taken--;
            }
        }
    }

    private static boolean isOf(long[] words, int at, long tag) {
        long word = (long) WORDS.getOpaque(words, at + 2);
        return word != 0 && (long) WORDS.getOpaque(words, at)
                == mix(tag, (long) WORDS.getOpaque(words, at + 1), word, (long) WORDS.getOpaque(words, at + 3));
    }

    private static long mix(long tag, long slot, long word, long rest) {
        return tag ^ slot * SLOT_FACTOR ^ word * WORD_FACTOR ^ rest * REST_FACTOR;
    }
}
