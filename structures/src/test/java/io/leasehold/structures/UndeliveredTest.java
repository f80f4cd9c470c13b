package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The elements that the target of `drainTo` refuses.
@Timeout(120)
final class UndeliveredTest {
    private static final List<Integer> ELEMENTS = List.of(1, 2, 3, 4);

    @Test
    void noneIsLost_howeverOftenTheTargetRefuses() {
        try (Leasehold client = Leasehold.embedded()) {
            RemoteQueue<Integer> queue = client.queue("queue", Codec.INT).open();
            queue.addAll(ELEMENTS);
            BlockingQueue<Integer> small = new ArrayBlockingQueue<>(1);
            for (int i = 0; i < ELEMENTS.size(); i++) {
                assertThatThrownBy(() -> queue.drainTo(small)).isInstanceOf(IllegalStateException.class);
            }
            List<Integer> all = new ArrayList<>(small);
            queue.drainTo(all);
            assertThat(all).isEqualTo(ELEMENTS);
        }
    }

    @Test
    void otherHandlesGetThem_ifNobodyUsesThatOneAgain() throws InterruptedException {
        try (Leasehold client = Leasehold.embedded()) {
            RemoteQueue<Integer> queue = client.queue("queue", Codec.INT).open();
            queue.addAll(ELEMENTS);
            assertThatThrownBy(() -> client.queue("queue", Codec.INT).open().drainTo(new ArrayBlockingQueue<>(1)))
                    .isInstanceOf(IllegalStateException.class);
            assertThat(List.of(queue.take(), queue.take(), queue.take())).containsExactly(2, 3, 4);
        }
    }
}
