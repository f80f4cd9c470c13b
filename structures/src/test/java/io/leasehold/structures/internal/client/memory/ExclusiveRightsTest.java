package io.leasehold.structures.internal.client.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.structures.Protection;
import io.leasehold.structures.internal.memory.Exclusive;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Threads of one client, and another client, that want the same exclusive right.
@Timeout(60)
final class ExclusiveRightsTest {
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    /// Nothing expires on a busy machine.
    private static final LeaseTerms TERMS = new LeaseTerms(PATIENCE, PATIENCE, PATIENCE, PATIENCE, true);

    private final AtomicLong skippedNanos = new AtomicLong();
    private final LongSupplier clock = () -> System.nanoTime() + skippedNanos.get();
    private final MemoryNode node =
            MemoryNode.start(NodeOptions.ofMemory(16 << 20).withTerms(Duration.ofMinutes(1), Duration.ofMinutes(10)).withClock(clock));
    private final LeasedMemory own = open();
    private final LeasedMemory other = open();
    private final List<String> served = new CopyOnWriteArrayList<>();

    private LeasedMemory open() {
        Session session = Session.connect(node.address(), SessionOptions.defaults().withClock(clock));
        return Memories.open(session, "shared", 64, Protection.STRUCTURE, TERMS);
    }

    @AfterEach
    void close() {
        for (LeasedMemory memory : List.of(own, other)) {
            memory.close();
            memory.session().close();
        }
        node.close();
    }

    /// Each request that a stopped client has left at the node costs those behind it a term.
    @Test
    void othersWaitForOneThreadOfAClient_howeverManyWantTheRight() throws InterruptedException {
        List<Thread> threads = new ArrayList<>();
        try (Exclusive _ = take(own, PATIENCE)) {
            threads.add(waiting(own, "own"));
            threads.add(waiting(own, "own"));
            int before = node.counts().lockedRanges();
            threads.add(waiting(other, "other"));
            Await.until(PATIENCE, "the other waits at the node", () -> node.counts().lockedRanges() > before);
        }
        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(served).containsExactly("other", "own", "own");
    }

    @Test
    void whoGivesUpHoldsUpNobody() {
        for (LeasedMemory holder : List.of(own, other)) {
            try (Exclusive _ = take(holder, PATIENCE)) {
                assertThatThrownBy(() -> take(own, Duration.ZERO)).isInstanceOf(LeaseConflictException.class);
                assertThatThrownBy(() -> take(own, Duration.ofMillis(5))).isInstanceOf(LeaseConflictException.class);
            }
            // A holder does not wait for its release, and the node frees the range only in its next round. A request that had been left
            // behind would hold the range for a whole term, which is half of PATIENCE.
            take(own, PATIENCE.dividedBy(4)).close();
        }
    }

    @Test
    void anotherRangeDoesNotWait() {
        try (Exclusive _ = take(own, PATIENCE)) {
            own.exclusive(own.root() + Long.BYTES, Long.BYTES, Duration.ZERO).close();
        }
    }

    /// Others wait for the term of a client that dies.
    @Test
    void singlePausesLeaveTheTermAlone_howeverManyRightsTheyEnd() {
        loseTwoRights();
        take(own, PATIENCE).close();
        loseTwoRights();
        assertThat(own.terms().get()).isEqualTo(TERMS);
    }

    @Test
    void theTermDoublesWhenTheRetryIsTooSlowAsWell() {
        loseTwoRights();
        loseTwoRights();
        assertThat(own.terms().get()).isEqualTo(TERMS.doubled());
    }

    private void loseTwoRights() {
        try (Exclusive _ = take(own, PATIENCE); Exclusive _ = own.exclusive(own.root() + Long.BYTES, Long.BYTES, PATIENCE)) {
            skippedNanos.addAndGet(TERMS.exclusiveLife().plusSeconds(1).toNanos());
        }
    }

    private static Exclusive take(LeasedMemory memory, Duration patience) {
        return memory.exclusive(memory.root(), Long.BYTES, patience);
    }

    private Thread waiting(LeasedMemory memory, String name) {
        Thread thread = Thread.ofPlatform().start(() -> {
            try (Exclusive _ = take(memory, PATIENCE)) {
                served.add(name);
            }
        });
        Await.until(PATIENCE, name + " waits", () -> thread.getState() != Thread.State.RUNNABLE);
        return thread;
    }
}
