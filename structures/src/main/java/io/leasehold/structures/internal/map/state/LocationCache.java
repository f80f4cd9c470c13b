package io.leasehold.structures.internal.map.state;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import io.leasehold.structures.internal.map.layout.HashBits;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Where a client last saw entries, so that it can read slot and block with one doorbell. Thread-safe, without locks.
///
/// What is found here is a guess: it is right iff the slot still holds the same word. A table of sets
/// of [#WAYS] places, which is never more than two thirds full with as many entries as were asked for; what a full set has no place for
/// goes to the next of its neighbours that has one. So hardly any push each other out; one that was pushed out comes back when it is used
/// again. A place is four words:
///
/// ```
///  word   63                          40 39                                0
///        +------------------------------------------------------------------+
///    0   |           tag of the key, mixed with the other three words       |
///        +------------------------------------------------------------------+
///    1   |                       address of the slot                        |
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
    /// Sets that help each other out: with two, one entry in fifty would have no place where the table is fullest.
    private static final int NEIGHBOURS = 8;
    /// Sets that get their memory together, when one of them is needed: most handles remember far fewer places than they may.
    private static final int SEGMENT_SETS = 64;
    /// A wrong guess at a longer block would waste more than a right one saves.
    private static final int BLOCK_BYTES_MAX = 2 << 20;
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
            return slot;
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

    private final int sets;
    private final AtomicReferenceArray<long @Nullable []> segments;
    private final Hasher64 tagger;

    /// @param entries about how many are kept; 0 for none
    /// @param random makes the secret
    LocationCache(int entries, RandomGenerator random) {
        tagger = Hashing.polymurHash2_0(random.nextLong(), random.nextLong(), random.nextLong());
        sets = entries == 0 ? 0 : Math.max(1, Integer.highestOneBit((int) Math.ceilDiv(entries * 3L, 2 * WAYS) * 2 - 1));
        segments = new AtomicReferenceArray<>(Math.ceilDiv(sets, SEGMENT_SETS));
    }

    /// What stands for a key here, and for no other.
    public long tag(byte[] bytes, int offset, int lengthBytes) {
        return sets == 0 ? 0 : tagger.hashBytesToLong(bytes, offset, lengthBytes);
    }

    /// Has the place for `hash` come from memory: whoever looks for several keys touches the places of all, and waits once.
    ///
    /// @return a number without meaning, which the caller has to use, lest the compiler leave out what nobody needs
    public long touch(long hash) {
        long[] words = segment(hash);
        if (words == null) {
            return 0;
        }
        // A set lies in three cache lines, as an array does not begin with one.
        int set = place(hash);
        return (long) WORDS.getOpaque(words, set) ^ (long) WORDS.getOpaque(words, set + SET_WORDS / 2)
                ^ (long) WORDS.getOpaque(words, set + SET_WORDS - 1);
    }

    /// Looks for the entry of a key.
    ///
    /// @param hash of the key, which chooses the set
    /// @return whether it is known where it was; `into` says where
    public boolean find(long hash, long tag, Location into) {
        long[] words = segment(hash);
        if (words == null) {
            return false;
        }
        for (int i = 0; i < NEIGHBOURS; i++) {
            int set = neighbour(place(hash), i);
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
    public void put(long hash, long tag, long slot, long word, int blockBytes, long since) {
        // A number out of range: nothing for others to rely on.
        if (sets == 0 || since < 0 || since > SINCE_MASK || blockBytes > BLOCK_BYTES_MAX) {
            return;
        }
        long[] words = segment(hash);
        if (words == null) {
            words = make(hash);
        }
        long rest = (long) blockBytes << SINCE_BITS | since;
        int at = place(words, hash, slot);
        if ((long) WORDS.getOpaque(words, at + 3) != rest || (long) WORDS.getOpaque(words, at + 2) != word
                || (long) WORDS.getOpaque(words, at) != mix(tag, slot, word, rest)) {
            WORDS.setOpaque(words, at + 1, slot);
            WORDS.setOpaque(words, at + 2, word);
            WORDS.setOpaque(words, at + 3, rest);
            WORDS.setOpaque(words, at, mix(tag, slot, word, rest));
        }
    }

    /// The place for an entry: the one that its slot has already, one that is free, or one that is taken from another.
    private int place(long[] words, long hash, long slot) {
        int set = place(hash);
        for (int i = 0; i < NEIGHBOURS; i++) {
            int place = placeIn(words, neighbour(set, i), slot);
            if (place >= 0) {
                return place;
            }
        }
        // Bits of the hash that choose no set: keys that push each other out do so at different places.
        return set + (int) (hash >>> Long.SIZE - 2) * PLACE_WORDS;
    }

    /// The place in `set` that a slot has already, or one that is free; negative if there is neither.
    private static int placeIn(long[] words, int set, long slot) {
        int free = -1;
        for (int at = set; at < set + SET_WORDS; at += PLACE_WORDS) {
            if ((long) WORDS.getOpaque(words, at + 1) == slot) {
                return at;
            }
            if (free < 0 && (long) WORDS.getOpaque(words, at + 2) == 0) {
                free = at;
            }
        }
        return free;
    }

    /// Forgets where the entry of a key was.
    public void remove(long hash, long tag) {
        long[] words = segment(hash);
        if (words == null) {
            return;
        }
        for (int i = 0; i < NEIGHBOURS; i++) {
            remove(words, neighbour(place(hash), i), tag);
        }
    }

    private static void remove(long[] words, int set, long tag) {
        for (int at = set; at < set + SET_WORDS; at += PLACE_WORDS) {
            long slot = (long) WORDS.getOpaque(words, at + 1);
            long word = (long) WORDS.getOpaque(words, at + 2);
            long rest = (long) WORDS.getOpaque(words, at + 3);
            if ((long) WORDS.getOpaque(words, at) == mix(tag, slot, word, rest) && word != 0) {
                WORDS.setOpaque(words, at + 2, 0);
            }
        }
    }

    private long @Nullable [] segment(long hash) {
        return sets == 0 ? null : segments.getAcquire(set(hash) / SEGMENT_SETS);
    }

    private long[] make(long hash) {
        int index = set(hash) / SEGMENT_SETS;
        long[] fresh = new long[SEGMENT_SETS * SET_WORDS];
        long[] before = segments.compareAndExchange(index, null, fresh);
        return before == null ? fresh : before;
    }

    private static long mix(long tag, long slot, long word, long rest) {
        return tag ^ slot * SLOT_FACTOR ^ word * WORD_FACTOR ^ rest * REST_FACTOR;
    }

    private int set(long hash) {
        // The bits of the directory come last in use, those of the bucket choices are the most even.
        return (int) (hash >>> HashBits.FIRST_SHIFT) & sets - 1;
    }

    /// Where the set begins in its segment.
    private int place(long hash) {
        return set(hash) % SEGMENT_SETS * SET_WORDS;
    }
}
