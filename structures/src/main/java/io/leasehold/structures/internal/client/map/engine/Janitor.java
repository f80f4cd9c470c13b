package io.leasehold.structures.internal.client.map.engine;

import io.leasehold.lease.HeapKind;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Protection;
import io.leasehold.structures.internal.client.map.onesided.SubtableReader;
import io.leasehold.structures.internal.client.map.resize.Resizer;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.format.map.SubtableShape;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.Exclusive;
import io.leasehold.structures.internal.memory.LittleEndian;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.protocol.map.Expired;
import io.leasehold.structures.internal.retry.Durations;
import io.leasehold.structures.internal.retry.RetryBudget;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Removes entries that have expired: a role that one client at a time has, by an exclusive lease on the janitor's words in the
/// root of the map. If it dies, another takes over where it was, when the lease has ended and the next round is due.
///
/// A round looks at [#SLOTS_PER_ROUND] slots, or at one subtable, and goes on for as long as a tenth of the entries that it has lately seen
/// had expired. Then it rests: `due` says until when, for everybody. A handle that makes calls has the node clean each subtable.
/// An entry is removed by a CAS of the very word that led to its expired block, so one that lost the role without knowing does no
/// harm. For one thread at a time.
public final class Janitor {
    /// What [#round()] returns if the round was not this client's.
    public static final long NOT_NOW = -1;
    public static final int SLOTS_PER_ROUND = 8192;
    private static final int GROUP = 64;
    private static final long CURSOR_MASK = (1L << HashBits.DEPTH_MAX) - 1;
    private static final int BACKLOG_PART = 10;
    /// A sweep waits for the round, however long the pause is.
    private static final long ROUND_NANOS_MAX = 1_000_000_000;

    private final MapContext<?, ?> context;
    private final Memory memory;
    private final Resizer resizer;
    private final MapEngine<?, ?> map;
    private final long pauseNanos;
    private final SubtableReader subtable;
    private final boolean confirms;
    /// Of the group at hand: positions, lengths of the blocks, and where each step is.
    private final int[] positions = new int[GROUP];
    private final int[] blockBytes = new int[GROUP];
    private final int[] steps = new int[GROUP];

    public Janitor(MapEngine<?, ?> map) {
        context = map.context();
        resizer = map.resizer();
        this.map = map;
        memory = context.memory();
        pauseNanos = context.options().janitorPause().toNanos();
        subtable = new SubtableReader(context);
        confirms = context.options().protection() == Protection.BLOCK;
    }

    /// Does one round, if one is due and nobody else has the role.
    ///
    /// @return how many entries were removed, or [#NOT_NOW]
    public long round() {
        RetryBudget budget = context.budget("cleaning");
        try {
            if (!isDue()) {
                return NOT_NOW;
            }
            try (Exclusive role = memory.exclusive(root().janitorAddress(), MapRoot.JANITOR_BYTES, Duration.ZERO)) {
                return isDue() ? round(role, budget) : NOT_NOW;
            }
        } catch (StaleAccess | LeaseConflictException e) {
            return NOT_NOW;
        }
    }

    private MapRoot root() {
        return context.root();
    }

    private boolean isDue() {
        long due = word(root().janitorDueAddress());
        return due == 0 || context.expiry().now() - due >= 0;
    }

    private long word(long address) {
        try (Access access = memory.access()) {
            return access.readWordNow(address);
        }
    }

    private long round(Exclusive role, RetryBudget budget) {
        role.writeWord(root().janitorDueAddress(), context.expiry().now() + pauseNanos);
        long endNanos = memory.clock().getAsLong() + Math.min(ROUND_NANOS_MAX, pauseNanos * 3 / 4);
        long cursor = word(root().janitorAddress());
        long total = 0;
        long removed;
        long entries;
        do {
            removed = 0;
            entries = 0;
            int slots = 0;
            do {
                Expired expired = clean(cursor, budget);
                removed += expired.removed();
                entries += expired.entries();
                cursor = SubtableReader.behind(cursor, expired.depth());
                slots += context.shape().slots();
            } while (slots + context.shape().slots() <= SLOTS_PER_ROUND && cursor != 0);
            role.writeWord(root().janitorAddress(), cursor);
            total += removed;
        } while (cursor != 0 && removed * BACKLOG_PART > entries && memory.clock().getAsLong() - endNanos < 0);
        return total;
    }

    /// Cleans the whole map for a write that lacks memory, without taking the role. Returns whether it has removed anything.
    boolean shed(Duration limit) {
        if (!context.expiry().isInUse() && !isAnnounced()) {
            return false;
        }
        long endNanos = memory.clock().getAsLong() + Durations.nanos(limit);
        // The entries behind the cursor have waited longest.
        long start = retrying(context.budget("cleaning"), () -> word(root().janitorAddress())) & CURSOR_MASK;
        long removed = 0;
        for (long passed = 0; passed <= CURSOR_MASK && memory.clock().getAsLong() - endNanos < 0;) {
            long cursor = (start + passed) & CURSOR_MASK;
            Expired expired = clean(cursor, context.budget("cleaning"));
            removed += expired.removed();
            passed += ((SubtableReader.behind(cursor, expired.depth()) - cursor - 1) & CURSOR_MASK) + 1;
        }
        return removed > 0;
    }

    /// Cleans the subtable at `cursor` without taking the role, so it writes nothing to a map in which nothing has expired.
    ///
    /// @return the cursor of the next subtable
    long sample(long cursor) {
        return SubtableReader.behind(cursor, clean(cursor, context.budget("cleaning")).depth());
    }

    /// An idle handle holds no leases, and an access has to start over after it acquires one.
    private static long retrying(RetryBudget budget, LongSupplier step) {
        while (true) {
            try {
                return step.getAsLong();
            } catch (StaleAccess e) {
                budget.retry("cleaning", e);
            }
        }
    }

    /// Whether the root shows that the map has had entries that expire: only then does a client set the due time.
    boolean isAnnounced() {
        return retrying(context.budget("cleaning"), () -> word(root().janitorDueAddress())) != 0;
    }

    /// Makes a round due, unless a client has set the due time before.
    void announce() {
        if (!isAnnounced()) {
            try (Exclusive role = memory.exclusive(root().janitorAddress(), MapRoot.JANITOR_BYTES, Duration.ZERO)) {
                role.writeWord(root().janitorDueAddress(), context.expiry().now() | 1);
            }
        }
    }

    /// Removes what has expired in the subtable at `cursor`.
    private Expired clean(long cursor, RetryBudget budget) {
        long suffix = SubtableReader.suffix(cursor);
        Supplier<@Nullable Expired> call = () -> map.calls().expire(suffix);
        Expired called = map.isManaged() ? map.insist("cleaning", call) : call.get();
        if (called != null) {
            return called;
        }
        long removed = retrying(budget, () -> cleanOneSidedly(suffix, budget));
        return new Expired(subtable.depth(), SubtableShape.entries(subtable.words()), (int) removed);
    }

    private long cleanOneSidedly(long suffix, RetryBudget budget) {
        long removed = 0;
        try (Access access = memory.access()) {
            subtable.read(access, suffix, budget);
            int position = 0;
            while (position < subtable.words().length) {
                int count = 0;
                for (; position < subtable.words().length && count < GROUP; position++) {
                    if (subtable.isEntry(position) && !SlotWord.isFrozen(subtable.words()[position])) {
                        positions[count++] = position;
                    }
                }
                count = expired(access, count);
                removed += remove(access, count);
            }
        }
        for (long i = 0; i < removed; i++) {
            if (resizer.looksAround()) {
                resizer.mergeAround(suffix, budget);
                break;
            }
        }
        return removed;
    }

    /// Reads the headers of the blocks of `count` entries, and keeps the positions of those that have expired.
    private int expired(Access access, int count) {
        if (count == 0) {
            return 0;
        }
        access.next();
        for (int i = 0; i < count; i++) {
            steps[i] = access.readFound(SlotWord.address(subtable.words()[positions[i]]), KeyValueBlock.HEADER_BYTES);
        }
        int words = access.size();
        for (int i = 0; confirms && i < count; i++) {
            access.read(HeapKind.INDEX, subtable.address(positions[i]), Long.BYTES);
        }
        access.execute();
        int kept = 0;
        for (int i = 0; i < count; i++) {
            MemorySegment header = access.data(steps[i]);
            long word = subtable.words()[positions[i]];
            boolean isSame = !confirms || access.data(words + i).get(LittleEndian.WORD, 0) == word;
            if (isSame && KeyValueBlock.isHeader(header) && HashBits.fingerprint(KeyValueBlock.hash(header)) == SlotWord.fingerprint(word)
                    && context.expiry().isPast(KeyValueBlock.expiry(header))) {
                blockBytes[kept] = KeyValueBlock.bytes(KeyValueBlock.keyBytes(header), KeyValueBlock.valueBytes(header));
                positions[kept++] = positions[i];
            }
        }
        return kept;
    }

    /// Empties the slots of `count` entries, unless somebody changes them first.
    private long remove(Access access, int count) {
        if (count == 0) {
            return 0;
        }
        access.next();
        for (int i = 0; i < count; i++) {
            long word = subtable.words()[positions[i]];
            steps[i] = access.compareAndSwap(subtable.address(positions[i]), word, SlotWord.empty(word));
        }
        RuntimeException failure = null;
        try {
            access.execute();
        } catch (StaleAccess | OutcomeUnknownException e) {
            failure = e;
        }
        long[] removed = new long[MapRoot.COUNTERS];
        long sum = 0;
        for (int i = 0; i < count; i++) {
            long word = subtable.words()[positions[i]];
            // One of unknown outcome is left: if it was removed, its block is left to a sweep.
            if ((failure == null || access.executed(steps[i])) && access.previous(steps[i]) == word) {
                memory.retire(HeapKind.DATA, SlotWord.address(word), blockBytes[i]);
                removed[MapRoot.counter(SlotWord.fingerprint(word))]++;
                sum++;
            }
        }
        context.counters().subtract(memory, removed);
        if (failure instanceof StaleAccess) {
            throw failure;
        }
        return sum;
    }
}
