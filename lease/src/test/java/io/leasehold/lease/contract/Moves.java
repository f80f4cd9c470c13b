package io.leasehold.lease.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.LeasedAllocation;
import io.leasehold.lease.NodeSettings;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ArbitrarySupplier;
import net.jqwik.api.Combinators;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/// P13 for session memory: it is zero when it is allocated, keeps its contents when it is resized, and no lease reaches another allocation.
///
/// A session allocates, resizes, copies and frees against a model, and keeps every lease that it ever had. The pool has few blocks, so
/// addresses come back all the time.
public final class Moves implements LeaseProperty<List<Moves.Step>> {
    private static final String POOL = "pool";
    private static final int BLOCK_BYTES = 256;
    private static final int POOL_BLOCKS = 2;
    private static final Duration TERM = Duration.ofMinutes(5);

    private final LeaseCluster cluster;
    private final Session session;
    private final List<Block> live = new ArrayList<>();
    private final List<Lease> stale = new ArrayList<>();

    enum Deed { ALLOCATE, ALLOCATE_POOLED, RESIZE, COPY, FREE }

    /// One operation of the session.
    ///
    /// @param salt chooses the memory and its contents
    public record Step(Deed deed, int lengthBytes, int salt) {
    }

    // The model changes the contents in place, and blocks are told apart by their leases.
    @SuppressWarnings("ArrayRecordComponent")
    private record Block(Lease lease, byte[] contents, boolean isPooled) {
    }

    public static final class Steps implements ArbitrarySupplier<List<Step>> {
        @Override
        public Arbitrary<List<Step>> get() {
            return Combinators.combine(Arbitraries.of(Deed.class), Arbitraries.integers().between(1, BLOCK_BYTES),
                    Arbitraries.integers().between(0, 100)).as(Step::new).list().ofMinSize(6).ofMaxSize(12);
        }
    }

    public Moves(Setting setting) {
        cluster = LeaseCluster.start(setting, NodeSettings.builder().pool(POOL, BLOCK_BYTES, POOL_BLOCKS * BLOCK_BYTES));
        session = cluster.session();
    }

    @Override
    public void check(List<Step> steps) {
        try {
            steps.forEach(this::take);
            for (Lease lease : stale) {
                assertRefused(() -> lease.write(0, new byte[] {-1}));
                live.forEach(block -> assertRefused(() -> block.lease.copyTo(0, lease, 0, 1)));
                live.forEach(block -> assertRefused(() -> lease.copyTo(0, block.lease, 0, 1)));
            }
            live.forEach(block -> assertThat(read(block.lease)).as("the contents of %s", block.lease).isEqualTo(block.contents));
            assertThat(cluster.node().counts().sessionBytes()).as("what is charged").isEqualTo(
                    live.stream().mapToLong(block -> block.isPooled ? BLOCK_BYTES : (block.contents.length + 63) & -64).sum());
        } finally {
            live.forEach(block -> session.free(block.lease.address()));
            live.clear();
            stale.clear();
        }
    }

    private void take(Step step) {
        if (live.isEmpty() || step.deed == Deed.ALLOCATE || step.deed == Deed.ALLOCATE_POOLED) {
            allocate(step, step.deed != Deed.ALLOCATE);
            return;
        }
        Block block = live.get(step.salt % live.size());
        if (step.deed == Deed.RESIZE) {
            resize(block, step.lengthBytes);
        } else if (step.deed == Deed.COPY) {
            Block target = live.get(step.lengthBytes % live.size());
            int at = step.salt % target.contents.length;
            int bytes = Math.min(block.contents.length, target.contents.length - at);
            block.lease.copyTo(0, target.lease, at, bytes);
            System.arraycopy(block.contents, 0, target.contents, at, bytes);
        } else {
            session.free(block.lease.address());
            retire(block);
        }
    }

    private void allocate(Step step, boolean isPooled) {
        LeasedAllocation wanted = LeasedAllocation.of(step.lengthBytes, TERM);
        if (isPooled && isPoolFull()) {
            assertThatThrownBy(() -> session.allocateLeased(wanted.withHint(POOL))).isInstanceOf(CapacityException.class);
            return;
        }
        Lease lease = session.allocateLeased(isPooled ? wanted.withHint(POOL) : wanted);
        byte[] contents = new byte[step.lengthBytes];
        live.add(new Block(lease, contents, isPooled));
        assertThat(read(lease)).as("new memory").isEqualTo(contents);
        new Random(step.salt).nextBytes(contents);
        lease.write(0, contents);
    }

    private void resize(Block block, int bytes) {
        if (block.isPooled && isPoolFull()) {
            assertThatThrownBy(() -> session.resize(block.lease.address(), bytes)).isInstanceOf(CapacityException.class);
            return;
        }
        RemoteAddress moved = session.resize(block.lease.address(), bytes);
        retire(block);
        live.add(new Block(session.acquireWrite(moved, bytes, TERM), Arrays.copyOf(block.contents, bytes), block.isPooled));
    }

    private void retire(Block block) {
        live.remove(block);
        stale.add(block.lease);
    }

    private boolean isPoolFull() {
        return live.stream().filter(Block::isPooled).count() == POOL_BLOCKS;
    }

    private static void assertRefused(ThrowingCallable access) {
        assertThat(catchThrowable(access)).as("an access under a lease on memory that was freed or resized")
                .isInstanceOfAny(AccessDeniedException.class, LeaseExpiredException.class);
    }

    private static byte[] read(Lease lease) {
        byte[] bytes = new byte[(int) lease.lengthBytes()];
        lease.read(0, MemorySegment.ofArray(bytes));
        return bytes;
    }

    @Override
    public void close() {
        cluster.close();
    }
}
