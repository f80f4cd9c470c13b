package io.leasehold.structures.internal.client.memory;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.OutOfBoundsException;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.client.memory.ChunkLeases.Held;
import io.leasehold.structures.internal.memory.Memory;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The leases that a session holds on single DATA blocks of a heap (`Protection.BLOCK`), for each block that it has read or written in the
/// last time.
///
/// One to read covers one block, and the session extends it until [LeaseTerms#chunkLife()], many with one doorbell. New blocks that lie
/// side by side share one to write, for nobody else refers to them yet; it is granted for [LeaseTerms#blockLife()] and never extended.
/// Until shortly before its end a lease serves every access, so that only the first waits for the node, and blocks that are in use get
/// another in good time, many with one request.
/// Thread-safe.
final class BlockLeases {
    /// Which part of the leases that the session may hold is for one structure.
    private static final int SHARE = 8;
    /// And at least so many: keys that are looked up together need theirs at the same time, and would start over for ever.
    private static final int HELD_MIN = 32;
    /// For how long other operations may still be using a lease whose block is retired, or that makes room for another.
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    /// Leases that are acquired with one request at most, if some need not be acquired yet.
    private static final int TOGETHER = 64;
    /// Leases that are relinquished together.
    private static final int LEAVING_MIN = 64;
    /// So many places for hints, and more by so much than there are blocks.
    private static final int FOUND_PLACES_MIN = 1 << 10;
    private static final int FOUND_PLACES_EACH = 4;
    private static final Duration PATIENCE = Duration.ofSeconds(1);
    /// In all about a second, in which leases that were relinquished end on a busy node too.
    private static final int CAPACITY_TRIES = 9;
    private static final long CAPACITY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);
    private static final Set<AccessRight> READS = Set.of(AccessRight.READ);
    private static final Set<AccessRight> READS_AND_WRITES = Set.of(AccessRight.READ, AccessRight.WRITE);

    private final Session session;
    private final RemoteHeap heap;
    private final int node;
    /// Time from one extension of a lease to read to the next.
    private final Duration term;
    private final LongSupplier clock;
    private final AtomicLong grants;
    private final ReentrantLock lock = new ReentrantLock();
    // Guarded by the lock. A block has at most one.
    private final Row toRead;
    private final Row toWrite;
    private final ArrayDeque<Leaving> leaving = new ArrayDeque<>();
    /// Blocks that were in use when their leases ended, and their lengths: they get others with the next that is asked for.
    private final LinkedHashMap<Long, Long> lapsed = new LinkedHashMap<>();
    private boolean closed;
    private volatile int most;
    /// What searches have found, by the offset of the block: read by anybody, and changed under the lock, so that none stays that is out of
    /// date.
    private volatile @Nullable Held[] found = new Held[FOUND_PLACES_MIN];

    /// A lease, and how many blocks are kept for which it serves.
    private static final class Shared {
        private final Held lease;
        private int blocks;

        private Shared(Held lease) {
            this.lease = lease;
        }
    }

    /// A block under a lease, and whether it was looked for since that was granted.
    private static final class Kept {
        private final long offset;
        private final long lengthBytes;
        private final Shared shared;
        private boolean isUsed;

        private Kept(long offset, long lengthBytes, Shared shared) {
            this.offset = offset;
            this.lengthBytes = lengthBytes;
            this.shared = shared;
        }

        private Held lease() {
            return shared.lease;
        }
    }

    /// Blocks whose leases live equally long, by offset, those with the oldest first.
    private static final class Row {
        private final LinkedHashMap<Long, Kept> kept = new LinkedHashMap<>();
        private final Duration life;
        /// For how long one is used.
        private final long usedNanos;
        /// How long before that it may be replaced together with others.
        private final long earlyNanos;

        private Row(Duration life, long usedNanos, long earlyNanos) {
            this.life = life;
            this.usedNanos = usedNanos;
            this.earlyNanos = earlyNanos;
        }

        private Kept first() {
            return kept.firstEntry().getValue();
        }

        private boolean isDue(long nowNanos) {
            return !kept.isEmpty() && nowNanos - first().lease().replaceNanos() >= 0;
        }

        /// The number of the oldest.
        private long oldest() {
            return kept.isEmpty() ? Long.MAX_VALUE : first().lease().number();
        }
    }

    /// A lease that is relinquished after a time.
    private record Leaving(Lease lease, long afterNanos) {
    }

    /// @param grants counts the leases that a structure has been granted
    BlockLeases(Session session, RemoteHeap heap, LeaseTerms terms, LongSupplier clock, AtomicLong grants) {
        this.session = session;
        this.heap = heap;
        node = heap.root().node();
        this.clock = clock;
        this.grants = grants;
        term = terms.blockLife().dividedBy(2);
        long readNanos = terms.chunkLife().toNanos();
        toRead = new Row(terms.chunkLife(), readNanos * 3 / 4, readNanos / 8);
        long writeNanos = terms.blockLife().toNanos();
        toWrite = new Row(terms.blockLife(), writeNanos * 7 / 8, writeNanos * 3 / 8);
        most = Math.max(HELD_MIN, session.maxLeases() / SHARE);
    }

    /// How many new blocks may be leased at once.
    int newMax() {
        return most / 4;
    }

    long now() {
        return clock.getAsLong();
    }

    /// The lease under which a block, or its beginning, may be read, or written; `null` if there is none that has a while to live.
    @Nullable Held find(long offset, long lengthBytes, boolean writes, long nowNanos) {
        Held held = held(offset);
        return held != null && held.covers(offset, lengthBytes) && nowNanos - held.replaceNanos() < 0
                && (!writes || held.lease().rights().contains(AccessRight.WRITE)) ? held : null;
    }

    private @Nullable Held held(long offset) {
        @Nullable Held[] hints = found;
        Held known = hints[place(offset, hints.length)];
        return known != null && known.covers(offset, 1) ? known : search(offset);
    }

    /// Has the lease on a block come from memory; see [Memory#touch].
    long touch(long offset) {
        @Nullable Held[] hints = found;
        Held known = hints[place(offset, hints.length)];
        return known == null ? 0 : known.start() ^ known.lease().lengthBytes();
    }

    /// @param places a power of two
    private static int place(long offset, int places) {
        return (int) (offset / Memory.GRANULE * 0x9e37_79b9_7f4a_7c15L >>> Long.numberOfLeadingZeros(places - 1));
    }

    private @Nullable Held search(long offset) {
        lock.lock();
        try {
            Kept known = toRead.kept.get(offset);
            if (known == null) {
                known = toWrite.kept.get(offset);
            }
            if (known == null) {
                return null;
            }
            known.isUsed = true;
            @Nullable Held[] hints = found;
            hints[place(offset, hints.length)] = known.lease();
            return known.lease();
        } finally {
            lock.unlock();
        }
    }

    /// Whether the block at `offset` is under a lease that was granted when the number of the last one was at most `since`.
    boolean mayRely(long offset, long since) {
        Held held = held(offset);
        return held != null && held.number() <= since;
    }

    LeaseRequest request(long offset, long lengthBytes, boolean writes) {
        RemoteAddress address = new RemoteAddress(node, offset);
        return writes
                ? new LeaseRequest(address, lengthBytes, READS_AND_WRITES, LeaseMode.EXCLUSIVE, toWrite.life, toWrite.life, PATIENCE, false)
                : new LeaseRequest(address, lengthBytes, READS, LeaseMode.UNCHECKED, term, toRead.life, Duration.ZERO, true);
    }

    /// Acquires a lease to write a block that this session allocated, whose former one is about to end or has made room for others.
    Held acquireAgain(long offset, long lengthBytes) {
        List<Lease> former = new ArrayList<>();
        lock.lock();
        try {
            Kept last = remove(offset);
            if (last != null) {
                former.add(last.lease().lease());
            }
            leaving.removeIf(one -> one.lease.covers(new RemoteAddress(node, offset), 1) && former.add(one.lease));
            // Others may be kept under the one that it had. That is among the oldest.
            toWrite.kept.values().stream().map(Kept::lease).filter(one -> one.covers(offset, 1)).findFirst()
                    .ifPresent(one -> former.add(one.lease()));
            former.forEach(this::removeAll);
        } finally {
            lock.unlock();
        }
        // It excludes everybody, its holder too.
        session.relinquishAll(former);
        return acquire(List.of(request(offset, lengthBytes, true)), lengthBytes).getFirst();
    }

    /// Acquires leases to write new blocks of `size` bytes, one for all that lie side by side, with one round trip.
    void acquireToWrite(List<Long> offsets, long size) {
        List<LeaseRequest> runs = new ArrayList<>();
        for (int from = 0; from < offsets.size();) {
            int to = from + 1;
            while (to < offsets.size() && offsets.get(to) == offsets.get(to - 1) + size) {
                to++;
            }
            runs.add(request(offsets.get(from), (to - from) * size, true));
            from = to;
        }
        try {
            acquire(withOld(runs), size);
        } catch (OutOfBoundsException _) {
            // Two chunks of the heap may lie side by side, and a lease covers part of one.
            acquire(offsets.stream().map(offset -> request(offset, size, true)).toList(), size);
        }
    }

    /// Acquires leases with one round trip, in the order of `requests`.
    ///
    /// @param size the length of each block that those to write are for
    private List<Held> acquire(List<LeaseRequest> requests, long size) {
        long asked = now();
        List<Lease> leases = acquireAll(requests);
        long number = grants.incrementAndGet();
        List<Held> fresh = new ArrayList<>(leases.size());
        List<Lease> gone;
        lock.lock();
        try {
            if (closed) {
                // While they were asked for. Whoever needs them learns that the structure is closed.
                leases.forEach(Lease::relinquishLater);
            }
            for (Lease lease : leases) {
                boolean isToWrite = lease.mode() == LeaseMode.EXCLUSIVE;
                Row row = isToWrite ? toWrite : toRead;
                long start = lease.address().offset();
                Held one = new Held(start, start + lease.lengthBytes(), lease, asked + row.usedNanos, number);
                keep(row, one, isToWrite ? size : lease.lengthBytes(), asked);
                fresh.add(one);
            }
            gone = trim(asked);
        } finally {
            lock.unlock();
        }
        gone.forEach(Lease::relinquishLater);
        return fresh;
    }

    /// Keeps the blocks under a lease, of `size` bytes each.
    private void keep(Row row, Held lease, long size, long nowNanos) {
        Shared shared = new Shared(lease);
        for (long offset = lease.start(); offset < lease.end(); offset += size) {
            Kept before = remove(offset);
            if (before != null) {
                leave(before, nowNanos);
            }
            shared.blocks++;
            row.kept.put(offset, new Kept(offset, size, shared));
        }
        if (size() > found.length / FOUND_PLACES_EACH) {
            found = new Held[2 * found.length];
        }
    }

    private @Nullable Kept remove(long offset) {
        Kept last = toRead.kept.remove(offset);
        if (last == null) {
            last = toWrite.kept.remove(offset);
        }
        lapsed.remove(offset);
        @Nullable Held[] hints = found;
        hints[place(offset, hints.length)] = null;
        return last;
    }

    /// Takes out all blocks under a lease.
    private void removeAll(Lease lease) {
        if (lease.mode() == LeaseMode.EXCLUSIVE) {
            toWrite.kept.values().stream().filter(one -> one.lease().lease() == lease).toList().forEach(one -> remove(one.offset));
        } else {
            Kept known = toRead.kept.get(lease.address().offset());
            if (known != null && known.lease().lease() == lease) {
                remove(known.offset);
            }
        }
    }

    private int size() {
        return toRead.kept.size() + toWrite.kept.size();
    }

    /// Acquires leases to read blocks, and new ones for others that are in use and whose leases will not live for long.
    ///
    /// @return those of `requests`, in their order
    List<Held> acquireToRead(List<LeaseRequest> requests) {
        try {
            return requests.isEmpty() ? List.of() : acquire(withOld(requests), 0).subList(0, requests.size());
        } catch (OutOfBoundsException _) {
            // The node may have taken back the chunk of one of the others.
            return acquire(requests, 0);
        }
    }

    private List<LeaseRequest> withOld(List<LeaseRequest> requests) {
        List<LeaseRequest> all = new ArrayList<>(requests);
        long nowNanos = now();
        lock.lock();
        try {
            requests.forEach(one -> lapsed.remove(one.address().offset()));
            addOld(toWrite, nowNanos, all);
            addOld(toRead, nowNanos, all);
            while (all.size() < togetherMax() && !lapsed.isEmpty()) {
                var block = lapsed.pollFirstEntry();
                all.add(request(block.getKey(), block.getValue(), false));
            }
        } finally {
            lock.unlock();
        }
        return all;
    }

    private int togetherMax() {
        return Math.min(TOGETHER, most / 4);
    }

    private void addOld(Row row, long nowNanos, List<LeaseRequest> all) {
        List<Kept> unused = new ArrayList<>();
        for (Kept old : row.kept.values()) {
            if (all.size() >= togetherMax() || unused.size() == TOGETHER || nowNanos - old.lease().replaceNanos() < -row.earlyNanos) {
                break;
            }
            // Also if it was written only: what was is often read before long.
            if (old.isUsed) {
                all.add(request(old.offset, old.lengthBytes, false));
            } else if (row == toRead) {
                unused.add(old);
            }
        }
        // Each later request would walk past them again.
        unused.forEach(old -> drop(old, nowNanos));
    }

    private List<Lease> acquireAll(List<LeaseRequest> requests) {
        for (int tries = 1;; tries++) {
            try {
                return heap.acquireUntimed(requests);
            } catch (CapacityException e) {
                if (tries == CAPACITY_TRIES) {
                    throw e;
                }
                makeRoom();
                LockSupport.parkNanos(CAPACITY_PAUSE_NANOS << tries - 1);
            }
        }
    }

    /// Others need leases as well: relinquishes half of those held, and holds no more from now on.
    private void makeRoom() {
        List<Lease> gone = new ArrayList<>();
        lock.lock();
        try {
            most = Math.max(HELD_MIN, Math.min(most, size() / 2));
            gone.addAll(trim(now()));
            gone.addAll(leaveAll());
        } finally {
            lock.unlock();
        }
        gone.forEach(Lease::relinquishLater);
    }

    private List<Lease> leaveAll() {
        List<Lease> gone = leaving.stream().map(Leaving::lease).toList();
        leaving.clear();
        return gone;
    }

    /// The node needs memory: relinquishes all leases to write, for what was replaced waits for those that others of its run still have.
    /// Whoever is writing under one starts over.
    ///
    /// @return whether there were any
    boolean stopWriting() {
        List<Lease> gone;
        lock.lock();
        try {
            while (!toWrite.kept.isEmpty()) {
                drop(toWrite.first(), 0);
            }
            gone = leaveAll();
        } finally {
            lock.unlock();
        }
        session.relinquishAll(gone);
        return !gone.isEmpty();
    }

    /// Forgets leases that are about to end, and the oldest if there are too many. Under the lock.
    ///
    /// @return leases to be relinquished
    private List<Lease> trim(long nowNanos) {
        for (Row row : List.of(toRead, toWrite)) {
            while (row.isDue(nowNanos)) {
                Kept first = row.first();
                drop(first, nowNanos);
                if (first.isUsed) {
                    lapsed.put(first.offset, first.lengthBytes);
                }
            }
        }
        while (lapsed.size() > most) {
            lapsed.pollFirstEntry();
        }
        while (size() > most) {
            drop(toRead.oldest() < toWrite.oldest() ? toRead.first() : toWrite.first(), nowNanos);
        }
        return left(nowNanos);
    }

    private void drop(Kept one, long nowNanos) {
        remove(one.offset);
        leave(one, nowNanos);
    }

    /// Relinquishes the lease of a block that is not kept any more, if it serves for no other.
    private void leave(Kept one, long nowNanos) {
        if (--one.shared.blocks == 0) {
            leaving.add(new Leaving(one.lease().lease(), nowNanos + GRACE_NANOS));
        }
    }

    private List<Lease> left(long nowNanos) {
        boolean isTime = leaving.size() >= LEAVING_MIN && nowNanos - leaving.getFirst().afterNanos >= 0;
        if (!isTime && leaving.size() <= most) {
            return List.of();
        }
        List<Lease> gone = new ArrayList<>();
        while (!leaving.isEmpty() && (leaving.size() > most || nowNanos - leaving.getFirst().afterNanos >= 0)) {
            gone.add(leaving.removeFirst().lease);
        }
        return gone;
    }

    /// No word refers to the block any more.
    void retired(long offset) {
        List<Lease> gone = List.of();
        lock.lock();
        try {
            Kept last = remove(offset);
            if (last != null) {
                long nowNanos = now();
                leave(last, nowNanos);
                gone = left(nowNanos);
            }
        } finally {
            lock.unlock();
        }
        gone.forEach(Lease::relinquishLater);
    }

    /// Drops a lease that has ended other than by the clock.
    void forget(Lease lease) {
        lock.lock();
        try {
            removeAll(lease);
        } finally {
            lock.unlock();
        }
    }

    /// Relinquishes all leases.
    void close() {
        List<Lease> gone = new ArrayList<>();
        lock.lock();
        try {
            closed = true;
            for (Row row : List.of(toRead, toWrite)) {
                row.kept.values().forEach(one -> gone.add(one.lease().lease()));
                row.kept.clear();
            }
            gone.addAll(leaveAll());
        } finally {
            lock.unlock();
        }
        gone.forEach(Lease::relinquishLater);
    }
}
