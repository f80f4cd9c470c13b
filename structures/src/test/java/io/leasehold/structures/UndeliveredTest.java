package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.rig.TestCluster;
import java.time.Duration;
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

    @Test
    void closeThrowsWithTheElementThatCannotBeGivenBack() {
        try (TestCluster cluster = TestCluster.inMemory(1).startAll()) {
            cluster.connect().queue("queue", Codec.INT).timeout(TestCluster.LONG).open().addAll(ELEMENTS);
            RemoteQueue<Integer> queue = cluster.connect().queue("queue", Codec.INT).timeout(Duration.ofSeconds(2)).open();
            @SuppressWarnings("serial") // It is never serialized.
            List<Integer> refusing = new ArrayList<>() {
                @Override
                public boolean add(Integer element) {
                    cluster.stop(cluster.all());
                    throw new UnsupportedOperationException();
                }
            };
            assertThatThrownBy(() -> queue.drainTo(refusing)).isInstanceOf(UnsupportedOperationException.class);
            assertThatThrownBy(queue::close).isInstanceOf(OutcomeUnknownException.class).hasMessageContaining("lost 1 elements")
                    .satisfies(failure -> assertThat(RemoteQueue.undelivered(failure)).containsExactly(new byte[] {1, 0, 0, 0}));
        }
    }

    @Test
    void aCodecThatThrowsOneObjectAgainAndAgainGivesEachFailureItsOwnElement() {
        RuntimeException shared = new NullPointerException("shared");
        try (Leasehold client = Leasehold.embedded()) {
            RemoteQueue<Integer> queue = client.queue("queue", Codec.<Integer>of("failing", (value, out) -> out.putInt(value), _ -> {
                throw shared;
            })).open();
            RemoteQueue<byte[]> raw = client.queue("queue", Codec.raw("failing")).open();
            for (byte i = 0; i < 3; i++) {
                byte[] element = {i};
                raw.add(element);
                assertThatThrownBy(queue::poll).isInstanceOf(NullPointerException.class).hasMessage("shared")
                        .satisfies(failure -> assertThat(RemoteQueue.undelivered(failure)).containsExactly(element));
            }
        }
    }
}
