package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.HeapKind;
import io.leasehold.lease.internal.node.memory.IntervalIndex.Interval;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A piece of a node's memory that was handed out as one: the most that one lease can cover. It knows the leases that live on it,
/// oldest first, and on a chunk of a heap also which of them can see what.
public final class Allocation {
    /// What the memory is for.
    public sealed interface Use {
        /// Bound to a session.
        record OfSession(UUID session) implements Use {
        }

        /// Named memory.
        record Named(long id, String name) implements Use {
        }

        /// The root of a heap.
        record HeapRoot(NodeHeap heap) implements Use {
        }

        /// A chunk of a heap.
        record HeapChunk(NodeHeap heap, HeapKind kind) implements Use {
        }

        /// The id of the heap or named memory that this is part of; 0 for a session's memory.
        default long allocation() {
            return switch (this) {
                case OfSession _ -> 0;
                case Named(long id, String _) -> id;
                case HeapRoot(NodeHeap heap) -> heap.id();
                case HeapChunk(NodeHeap heap, HeapKind _) -> heap.id();
            };
        }

        /// The heap that this is part of.
        default @Nullable NodeHeap heap() {
            return null;
        }

        /// How the policy sees it.
        default AccessPolicy.Target target() {
            return switch (this) {
                case OfSession _ -> new AccessPolicy.Target(AccessPolicy.Kind.SESSION, "");
                case Named(long _, String name) -> new AccessPolicy.Target(AccessPolicy.Kind.NAMED, name);
                case HeapRoot(NodeHeap heap) -> heap.target();
                case HeapChunk(NodeHeap heap, HeapKind _) -> heap.target();
            };
        }
    }

    private final long offset;
    private final long lengthBytes;
    private final long reservedBytes;
    private final Account account;
    private Use use;
    // Lease ids grow with time, and this keeps the order of adding: the first is the oldest. With each that covers a part of a chunk goes
    // its place among those that do.
    private final LinkedHashMap<Long, @Nullable Interval<Long>> leases = new LinkedHashMap<>();
    private final IntervalIndex<Long> onParts;
    /// Those that cover all of a chunk.
    private final LinkedHashSet<Long> onAll = new LinkedHashSet<>();
    private int finalLeases;
    private volatile boolean isLeased;

    /// @param chance balances an index of what clients choose; unknown to them
    Allocation(long offset, long lengthBytes, long reservedBytes, Use use, Account account, RandomGenerator chance) {
        this.reservedBytes = reservedBytes;
        this.account = account;
        this.offset = offset;
        this.lengthBytes = lengthBytes;
        this.use = use;
        onParts = new IntervalIndex<>(chance);
    }

    public long offset() {
        return offset;
    }

    /// The length as it was asked for.
    public long lengthBytes() {
        return lengthBytes;
    }

    /// The length as it was taken from the node's memory.
    long reservedBytes() {
        return reservedBytes;
    }

    /// Whom it is charged to.
    public Account account() {
        return account;
    }

    public Use use() {
        return use;
    }

    /// Whether leases live here that will not be extended any more.
    public boolean hasFinalLeases() {
        return finalLeases > 0;
    }

    /// The deadline of a lease stands.
    public void leaseIsFinal() {
        finalLeases++;
    }

    /// Such a lease has ended.
    public void finalLeaseEnded() {
        finalLeases--;
    }

    /// Gives named memory another name.
    public void rename(String name) {
        use = new Use.Named(use.allocation(), name);
    }

    /// Whether all of a range lies inside.
    public boolean covers(long start, long bytes) {
        return start >= offset && bytes <= lengthBytes && start - offset <= lengthBytes - bytes;
    }

    /// Whether a lease lives here. Any thread may ask.
    public boolean isLeased() {
        return isLeased;
    }

    /// The ids of the leases that live here, oldest first.
    public SequencedSet<Long> leases() {
        return Collections.unmodifiableSequencedSet(leases.sequencedKeySet());
    }

    /// A lease on `[start, end)` begins to live, younger than all others.
    public void leaseBegins(Long id, long start, long end) {
        boolean isChunk = use instanceof Use.HeapChunk;
        boolean isAll = start == offset && end == offset + lengthBytes;
        Interval<Long> part = isChunk && !isAll ? new Interval<>(start, end, id) : null;
        leases.put(id, part);
        isLeased = true;
        if (part != null) {
            onParts.add(part);
        } else if (isChunk) {
            onAll.add(id);
        }
    }

    public void leaseEnds(long id) {
        Interval<Long> part = leases.remove(id);
        isLeased = !leases.isEmpty();
        if (part != null) {
            onParts.remove(part);
        } else {
            onAll.remove(id);
        }
    }

    /// The leases that live on all of a chunk, oldest first.
    SequencedSet<Long> leasesOnAll() {
        return Collections.unmodifiableSequencedSet(onAll);
    }

    /// Has `found` see the leases on parts of a chunk that can see a byte of `[start, end)`, up to `max` of them.
    ///
    /// @return whether there are no more
    boolean forSomeOnPart(long start, long end, int max, Consumer<Long> found) {
        return onParts.forSomeOverlapping(start, end, max, found);
    }
}
