package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.client.session.OneNode;
import io.leasehold.lease.internal.client.wait.TimedWait;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A released client must not get to see the short root of a map that is still empty.
@Timeout(60)
final class UnfinishedRootTest {
    private static final Duration TERM = Duration.ofSeconds(5);

    private static Session connect(MemoryNode node) {
        return Session.connect(node.address(), SessionOptions.defaults());
    }

    /// Reads the root's first word under a lease that names no heap, as a released client does.
    private static long firstWord(Session session, RemoteHeap heap) {
        LeaseRequest request = new LeaseRequest(heap.root(), 1, Set.of(AccessRight.READ, AccessRight.ATOMIC), LeaseMode.UNCHECKED, TERM,
                TERM, Duration.ZERO, false);
        try (Lease lease = Acquisition.all(new OneNode(session.core(), false), List.of(request), true, OptionalLong.empty(),
                new TimedWait(false)).getFirst()) {
            return lease.fetchAndAdd(0, 0);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {9_536, 17_728})
    void theLeaseWaitsForTheCreator(int rootBytes) throws Exception {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(4 << 20)); Session creator = connect(node);
                Session other = connect(node)) {
            RemoteHeap heap = creator.openHeap("map", rootBytes);
            FutureTask<Long> firstWord = new FutureTask<>(() -> firstWord(other, heap));
            Thread thread = Thread.ofPlatform().daemon().start(firstWord);
            Await.until(Duration.ofSeconds(30), "the request waits",
                    () -> firstWord.isDone() || thread.getState() == Thread.State.TIMED_WAITING);

            assertThat(firstWord(creator, heap)).isZero();
            try (Lease lease = creator.acquireWrite(heap.root(), Long.BYTES, TERM)) {
                lease.fetchAndAdd(0, 7);
            }

            assertThat(firstWord.get()).isEqualTo(7);
        }
    }

    @Test
    void theLeaseComesAlsoIfTheCreatorNeverFinishes() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(4 << 20)); Session creator = connect(node);
                Session other = connect(node)) {
            assertThat(firstWord(other, creator.openHeap("map", 9_536))).isZero();
        }
    }
}
