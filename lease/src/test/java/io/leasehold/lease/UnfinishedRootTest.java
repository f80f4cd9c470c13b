package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A released client asks for a long root, and must not get to see a short one that is still empty.
@Timeout(60)
final class UnfinishedRootTest {
    private static final Duration TERM = Duration.ofSeconds(5);

    private static Session connect(MemoryNode node) {
        return Session.connect(node.address(), SessionOptions.defaults());
    }

    @Test
    void theRefusalWaitsForTheCreator() throws Exception {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(4 << 20)); Session creator = connect(node);
                Session other = connect(node)) {
            RemoteHeap heap = creator.openHeap("map", 1024);
            FutureTask<Long> firstWord = new FutureTask<>(() -> {
                assertThatThrownBy(() -> other.openHeap("map", 512 << 10)).isInstanceOf(NoSuchNameException.class);
                try (Lease lease = other.acquireWrite(heap.root(), Long.BYTES, TERM)) {
                    return lease.fetchAndAdd(0, 0);
                }
            });
            Thread thread = Thread.ofPlatform().daemon().start(firstWord);
            Await.until(Duration.ofSeconds(30), "the request waits",
                    () -> firstWord.isDone() || thread.getState() == Thread.State.TIMED_WAITING);

            try (Lease lease = creator.acquireWrite(heap.root(), Long.BYTES, TERM)) {
                lease.fetchAndAdd(0, 7);
            }

            assertThat(firstWord.get()).isEqualTo(7);
        }
    }

    @Test
    void theRefusalComesAlsoIfTheCreatorNeverFinishes() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(4 << 20)); Session session = connect(node)) {
            session.openHeap("map", 1024);
            assertThatThrownBy(() -> session.openHeap("map", 512 << 10)).isInstanceOf(NoSuchNameException.class);
        }
    }
}
