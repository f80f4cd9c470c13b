package io.leasehold.structures;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.counter.CounterEngine;
import io.leasehold.structures.internal.handle.Calls;
import io.leasehold.structures.internal.handle.Engine;
import io.leasehold.structures.internal.handle.Handle;
import io.leasehold.structures.internal.handle.Origin;
import io.leasehold.structures.internal.handle.Outage;
import io.leasehold.structures.internal.handle.Recreating;
import io.leasehold.structures.internal.map.layout.MapRoot;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.RetryBudget;
import io.leasehold.structures.internal.memory.leased.LeaseTerms;
import io.leasehold.structures.internal.memory.leased.SpreadMemory;
import io.leasehold.structures.internal.memory.leased.SystemSources;
import io.leasehold.structures.internal.queue.layout.QueueShape;
import io.leasehold.structures.internal.queue.layout.SegmentLayout;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// The kinds of structure that share the names of heaps. A kind opens and destroys its own structures, and no others.
enum StructureKind {
    MAP(Spec.Kind.MAP, MapRoot.MAGIC, MapRoot.bytes(0), LeaseTerms.DEFAULT),
    QUEUE(Spec.Kind.QUEUE, QueueShape.FORMAT, QueueShape.ROOT_BYTES, LeaseTerms.PASSING),
    COUNTER(Spec.Kind.COUNTER, CounterEngine.FORMAT, CounterEngine.ROOT_BYTES, LeaseTerms.DEFAULT);

    /// The lowest byte of a root's first word is the format's version, which does not change the kind.
    private static final long KIND_MASK = ~0xffL;

    private final Spec.Kind replicated;
    private final long magic;
    private final long rootBytesMin;
    @SuppressWarnings("ImmutableEnumChecker") // A record of durations.
    private final LeaseTerms terms;

    StructureKind(Spec.Kind replicated, long magic, long rootBytesMin, LeaseTerms terms) {
        this.replicated = replicated;
        this.magic = magic;
        this.rootBytesMin = rootBytesMin;
        this.terms = terms;
    }

    /// Opens the structure `name`, or creates it. If another client destroys it meanwhile, this starts over.
    ///
    /// @param rootBytes the length of a new root, by whether the node allows a structure to upgrade its format; one that exists may be
    ///        shorter
    /// @param engine reads or creates the root
    <E extends Engine<E>> Calls<E> open(Opening opening, ToLongFunction<Boolean> rootBytes, Function<Memory, E> engine) {
        Supplier<Handle<E>> open = () -> reconnecting(opening.session(), opening.name(), opening.timeout(), true,
                now -> open(opening, now, rootBytes.applyAsLong((now.isOfCluster() ? now.on(0) : now).offersUpkeep()), engine));
        return opening.recreates() ? new Recreating<>(open, lost -> discard(opening, lost.heapName())) : open.get();
    }

    /// What all kinds of structure are opened with.
    ///
    /// @param recreates whether the handle opens the name again when the structure is gone
    record Opening(Session session, String name, Protection protection, Duration timeout, boolean recreates) {
    }

    private <E extends Engine<E>> Handle<E> open(Opening opening, Session now, long rootBytes, Function<Memory, E> engine) {
        RetryBudget budget = new RetryBudget(SystemSources.NANOS, "opening " + noun() + " '" + opening.name() + "'", opening.timeout());
        while (true) {
            try {
                Origin origin = new Origin(opening.session(), openHeap(now, opening.name(), rootBytes), opening.protection(), terms);
                return Handle.open(opening.name(), origin, opening.timeout(), engine);
            } catch (NoSuchNameException e) {
                budget.retry("open", e);
            }
        }
    }

    /// Applies `step` to a session that is open, and waits for one up to `timeout`.
    ///
    /// @param isIdempotent whether a step that is in doubt may run again
    static <T> T reconnecting(Session session, String name, Duration timeout, boolean isIdempotent, Function<Session, T> step) {
        Outage outage = new Outage(name, timeout);
        while (true) {
            try {
                return step.apply(session.successor(Duration.ZERO));
            } catch (OutcomeUnknownException e) {
                if (!isIdempotent || outage.isOver()) {
                    throw e;
                }
            } catch (LeaseException e) {
                // These steps renew their own leases, so only the end of a session lets an expiry through.
                outage.sitOut(e, true, true);
            }
        }
    }

    /// Destroys what is left of a cluster's structure that has lost a node, unless the name means another one by now.
    private void discard(Opening opening, String heapName) {
        if (opening.session().isOfCluster()) {
            try {
                destroy(opening.session(), opening.name(), opening.timeout(), heap -> {
                    if (!heap.name().equals(heapName)) {
                        throw new CancellationException();
                    }
                });
            } catch (NoSuchNameException | CancellationException _) {
                // Another client was faster.
            }
        }
    }

    private static void destroy(Session session, String name, Duration timeout, Consumer<RemoteHeap> check) {
        reconnecting(session, name, timeout, false, now -> {
            now.destroyHeap(name, check);
            return now;
        });
    }

    private RemoteHeap openHeap(Session session, String name, long rootBytes) {
        try {
            return session.openHeap(name, rootBytes + trailerBytes(session));
        } catch (NoSuchNameException shorter) {
            RemoteHeap heap = session.openHeap(name);
            if (heap.rootBytes() - trailerBytes(session) < rootBytesMin) {
                throw new IllegalArgumentException("'" + name + "' is no " + noun() + ": there is something smaller of that name", shorter);
            }
            return heap;
        }
    }

    /// Destroys the structure `name`, also if it is damaged or of another format version.
    ///
    /// @throws IllegalArgumentException if it is of another kind
    void destroy(Session session, String name) {
        if (Replication.destroy(session, replicated, name)) {
            return;
        }
        destroy(session, name, MapOptions.defaults().timeout(), heap -> {
            StructureKind found = of(firstWord(heap), heap.rootBytes() - trailerBytes(session));
            if (found != null && found != this) {
                throw new IllegalArgumentException("'" + name + "' is a " + found.noun() + ", not a " + noun() + "; nothing was destroyed");
            }
        });
    }

    private static @Nullable StructureKind of(long firstWord, long rootBytes) {
        if (firstWord == 0) {
            // A client is creating it, and has told its kind only by the length of the root so far.
            if (rootBytes == COUNTER.rootBytesMin) {
                return COUNTER;
            }
            return rootBytes >= MAP.rootBytesMin ? MAP : QUEUE;
        }
        return Arrays.stream(values()).filter(kind -> (kind.magic & KIND_MASK) == (firstWord & KIND_MASK)).findFirst().orElse(null);
    }

    /// The kind of the structure whose root begins with these bytes; `null` if it is none, or not finished.
    static @Nullable StructureKind ofFinished(MemorySegment root) {
        return root.byteSize() < Long.BYTES || SegmentLayout.word(root, 0) == 0 ? null : of(SegmentLayout.word(root, 0), root.byteSize());
    }

    private static long firstWord(RemoteHeap heap) {
        return heap.rootBytes() < Long.BYTES ? -1 : SegmentLayout.word(readRoot(heap, Long.BYTES), 0);
    }

    /// The first bytes of a root. Its first word is read first, since a creator writes that last.
    static MemorySegment readRoot(RemoteHeap heap, int bytes) {
        LeaseTerms terms = LeaseTerms.PASSING;
        MemorySegment root = MemorySegment.ofArray(new byte[bytes]);
        RetryBudget budget = new RetryBudget(SystemSources.NANOS, "examining '" + heap.name() + "'", MapOptions.defaults().timeout());
        while (true) {
            Lease lease = heap.leaseChunk(heap.root(), Set.of(AccessRight.READ), terms.term(), terms.chunkLife());
            try (lease) {
                lease.read(0, root.asSlice(0, Math.min(bytes, Long.BYTES)));
                if (bytes > Long.BYTES) {
                    lease.read(Long.BYTES, root.asSlice(Long.BYTES));
                }
                return root;
            } catch (LeaseExpiredException | AccessDeniedException e) {
                // This client was paused, or another one has destroyed the heap. The next grant tells which.
                budget.retry("read the root", e);
            }
        }
    }

    private static long trailerBytes(Session session) {
        return session.isOfCluster() ? SpreadMemory.EPOCHS_BYTES : 0;
    }

    private String noun() {
        return name().toLowerCase(Locale.ROOT);
    }
}
