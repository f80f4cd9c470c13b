package io.leasehold.lease.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseException.Effect;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ArbitrarySupplier;
import net.jqwik.api.Combinators;

/// P13, identity: a handle never touches another allocation.
///
/// One session keeps every handle that it ever opened. Another frees, resizes and creates heaps and named memory of two names and one
/// length, so that names and addresses come back all the time. A handle must work exactly as long as its own allocation exists.
public final class Reuse implements LeaseProperty<List<Reuse.Step>> {
    private static final int BYTES = 4096;
    private static final Duration TERM = Duration.ofSeconds(30);

    private final LeaseCluster cluster;
    private final Session owner;
    private final Session holder;
    private final Map<Name, Handle> live = new EnumMap<>(Name.class);
    private long lastMark;

    enum Name {
        HEAP_A, HEAP_B, NAMED_A, NAMED_B;

        boolean isHeap() {
            return this == HEAP_A || this == HEAP_B;
        }
    }

    /// Frees `freed` if it exists, or resizes it; then creates `created` unless it exists.
    public record Step(Name freed, boolean resizes, Name created) {
    }

    /// @param mark what the first word of the allocation holds
    /// @param ways each way in which the handle leases that word
    private record Handle(Name name, long mark, List<Supplier<Lease>> ways) {
    }

    public static final class Steps implements ArbitrarySupplier<List<Step>> {
        @Override
        public Arbitrary<List<Step>> get() {
            return Combinators.combine(Arbitraries.of(Name.class), Arbitraries.of(false, true), Arbitraries.of(Name.class))
                    .as(Step::new).list().ofMinSize(2).ofMaxSize(5);
        }
    }

    public Reuse(Setting setting) {
        cluster = LeaseCluster.start(setting);
        owner = cluster.session();
        holder = cluster.session();
    }

    @Override
    public void check(List<Step> steps) {
        List<Handle> stale = new ArrayList<>();
        for (Step step : steps) {
            Handle freed = live.remove(step.freed);
            if (freed != null) {
                stale.add(freed);
                free(freed, step.resizes);
            }
            live.computeIfAbsent(step.created, this::create);
        }
        for (Handle handle : stale) {
            handle.ways.forEach(way -> assertRefused(handle, way));
        }
        for (Handle handle : live.values()) {
            try (Lease lease = handle.ways.getLast().get()) {
                assertThat(lease.fetchAndAdd(0, 0)).as("the mark of %s", handle.name).isEqualTo(handle.mark);
            }
        }
    }

    private static void assertRefused(Handle handle, Supplier<Lease> way) {
        try (Lease lease = way.get()) {
            throw new AssertionError("a stale handle of " + handle.name + " leased another allocation: it found mark "
                    + lease.fetchAndAdd(0, 0) + ", and its own was " + handle.mark);
        } catch (NoSuchNameException e) {
            assertThat(e.effect()).isEqualTo(Effect.NONE);
            assertThat(e.isRetryable()).isFalse();
        }
    }

    private void free(Handle handle, boolean resizes) {
        if (handle.name.isHeap()) {
            owner.destroyHeap(handle.name.name());
        } else if (resizes) {
            owner.resize(handle.name.name(), BYTES);
            live.put(handle.name, open(handle.name, handle.mark));
        } else {
            owner.freeNamed(handle.name.name());
        }
    }

    private Handle create(Name name) {
        Handle handle = open(name, ++lastMark);
        try (Lease lease = handle.ways.getFirst().get()) {
            assertThat(lease.fetchAndAdd(0, handle.mark)).as("new memory").isZero();
        }
        return handle;
    }

    private Handle open(Name name, long mark) {
        if (!name.isHeap()) {
            NamedMemory memory = holder.openOrCreate(name.name(), BYTES);
            return new Handle(name, mark, List.of(() -> holder.acquireWrite(memory, TERM)));
        }
        // Two handles, since each remembers its first refusal and does not ask the node again.
        RemoteHeap heap = holder.openHeap(name.name(), BYTES);
        RemoteHeap same = holder.openHeap(name.name());
        return new Handle(name, mark, List.of(() -> heap.acquire(LeaseRequest.write(heap.root(), BYTES, TERM)),
                () -> same.leaseChunk(same.root(), Set.of(AccessRight.READ, AccessRight.ATOMIC), TERM, TERM)));
    }

    @Override
    public void close() {
        cluster.close();
    }
}
