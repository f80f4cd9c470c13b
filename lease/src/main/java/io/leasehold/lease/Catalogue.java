package io.leasehold.lease;

import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.time.SystemClock;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/// Where the named things of a cluster are: a word for each name, kept in the memory of node 0 and changed by compare-and-swap
/// only. So a change of membership, which moves where a new name would go, loses nothing.
///
/// ```
///  63  62        53 52                                          0
/// +---+------------+---------------------------------------------+
/// | 1 |    node    |                    life                     |     0: there is no such thing
/// +---+------------+---------------------------------------------+
/// ```
/// What has the name is at `node`, where it is called `NAME@LIFE`: a thing that was freed, or lost with its node, and another that
/// took its name are never mistaken for each other. A thing is made before its word is set; so if it is not where the word says,
/// it has been freed, or its node was started anew. Of several clients that make the same at once, the one whose
/// compare-and-swap succeeds wins, and the others destroy what they have made. Thread-safe.
final class Catalogue {
    /// The node that keeps it.
    static final int NODE = ReservedNames.CATALOGUE_NODE;
    /// The longest name, in bytes of UTF-8: the catalogue's own names are longer.
    static final int NAME_BYTES_MAX = 220;

    private static final int LIFE_BITS = 53;
    private static final int NODE_MASK = 1023;
    private static final int ENTRY_BYTES = 64;
    private static final Duration TERM = Duration.ofSeconds(5);

    private final IntFunction<Session> parts;
    private final Supplier<UUID> ids;

    /// @param parts the session's part at a node
    /// @param ids numbers that nobody else draws
    Catalogue(IntFunction<Session> parts, Supplier<UUID> ids) {
        this.parts = parts;
        this.ids = ids;
    }

    /// What the catalogue says of a name, now.
    record Entry(NamedMemory memory, long word) {
        boolean isSet() {
            return word != 0;
        }

        int node() {
            return Catalogue.node(word);
        }
    }

    static int node(long word) {
        return (int) (word >>> LIFE_BITS) & NODE_MASK;
    }

    /// A word for a new thing at `node`.
    long word(int node) {
        return Long.MIN_VALUE | (long) node << LIFE_BITS | ids.get().getMostSignificantBits() >>> Long.SIZE - LIFE_BITS;
    }

    /// Looks a name up.
    ///
    /// @param kind of thing; each kind has its own names
    /// @param create whether to make a word for it if there never was one
    /// @throws NoSuchNameException if there is none and it is not to be made
    /// @throws NodeUnavailableException if node 0 cannot be reached
    Entry find(String kind, String name, boolean create) {
        if (name.getBytes(java.nio.charset.StandardCharsets.UTF_8).length > NAME_BYTES_MAX || name.isEmpty()) {
            throw new IllegalArgumentException("the name '" + name + "' is empty, or longer than " + NAME_BYTES_MAX + " bytes");
        }
        Session part = parts.apply(NODE);
        String own = ReservedNames.CATALOGUE_PREFIX + kind + "/" + name;
        long deadlineNanos = part.core().deadline();
        while (true) {
            NamedMemory memory = create ? part.openOrCreate(own, ENTRY_BYTES) : part.open(own);
            try {
                return new Entry(memory, read(part, memory));
            } catch (NoSuchNameException e) {
                // The node frees an entry whose word has become 0.
                if (!create || SystemClock.NANOS.getAsLong() - deadlineNanos > 0) {
                    throw e;
                }
            }
        }
    }

    private static long read(Session part, NamedMemory memory) {
        try (Lease lease = lease(part, memory, AccessRight.READ); Arena arena = Arena.ofConfined()) {
            MemorySegment word = arena.allocate(ValueLayout.JAVA_LONG);
            lease.read(0, word);
            return word.get(ValueLayout.JAVA_LONG, 0);
        }
    }

    /// Sets the word of `entry` unless somebody has changed it.
    ///
    /// @return whether it is `word` now
    boolean swap(Entry entry, long word) {
        Session part = parts.apply(NODE);
        long deadlineNanos = part.core().deadline();
        while (true) {
            try (Lease lease = lease(part, entry.memory, AccessRight.ATOMIC)) {
                return lease.compareAndSwap(0, entry.word, word) == entry.word;
            } catch (NoSuchNameException _) {
                // Another client has freed the name, and the node its entry.
                return false;
            } catch (OutcomeUnknownException e) {
                // A word is never the same again, so it tells.
                long now = readInDoubt(part, entry.memory, e);
                if (now != entry.word) {
                    return now == word;
                }
                if (SystemClock.NANOS.getAsLong() - deadlineNanos > 0) {
                    throw new NodeUnavailableException("'" + entry.memory.name() + "' was not changed: the connection to node " + NODE
                            + " kept breaking until the request timeout; try again", e);
                }
            }
        }
    }

    /// If the read fails, the swap stays in doubt, though the read itself has changed nothing.
    private static long readInDoubt(Session part, NamedMemory memory, OutcomeUnknownException doubt) {
        try {
            return read(part, memory);
        } catch (LeaseException e) {
            doubt.addSuppressed(e);
            throw doubt;
        }
    }

    private static Lease lease(Session part, NamedMemory memory, AccessRight right) {
        return part.acquire(memory, LeaseRequest.of(memory.address(), Long.BYTES, Set.of(right), LeaseMode.UNCHECKED, TERM));
    }
}
