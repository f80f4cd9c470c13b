package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.Failures;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.memory.Schedule;
import io.leasehold.structures.internal.memory.SimulatedMemory;
import io.leasehold.structures.internal.memory.SimulatedNode;
import io.leasehold.structures.internal.memory.WatchedMemory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Operations on a queue whose compare-and-swap was carried out without an answer, and that are then kept from finding that out:
/// they never say that they changed nothing.
class QueueDoubtTest {
    private static final QueueOptions PLAIN = QueueOptions.unbounded().withSlotsPerSegment(4);
    private static final QueueOptions ACKNOWLEDGED = PLAIN.acknowledged(Duration.ofSeconds(60));
    /// What each says of itself, rightly: that it changed nothing.
    private static final List<RuntimeException> OBSTACLES = List.of(Failures.noCapacity(), Failures.nodeUnavailable(),
            new IllegalStateException("session is closed; acquire was not carried out"));

    private final SimulatedNode node = new SimulatedNode(Schedule.free(), 1 << 20, QueueShape.ROOT_BYTES);
    private final SimulatedMemory simulated = new SimulatedMemory(node, 1, false);
    private final WatchedMemory memory = new WatchedMemory(simulated);

    @AfterEach
    void close() {
        node.close();
    }

    /// An operation.
    ///
    /// @param swap which of its compare-and-swaps decides
    /// @param operation makes what precedes it happen, and returns it
    private record Case(String name, QueueOptions options, int swap, Function<RemoteQueue<Long>, Runnable> operation) {
        @Override
        public String toString() {
            return name;
        }
    }

    private static final List<Case> CASES = List.of(
            new Case("offer", PLAIN, 1, queue -> () -> queue.offer(5L)),
            new Case("offer that appends a segment", PLAIN, 1, queue -> {
                queue.addAll(List.of(5L, 6L));
                return () -> queue.offer(7L);
            }),
            new Case("poll", PLAIN, 1, queue -> queue::poll),
            new Case("remove", PLAIN, 3, queue -> () -> queue.remove(2L)),
            new Case("poll, which acknowledges", ACKNOWLEDGED, 2, queue -> queue::poll),
            new Case("acknowledge", ACKNOWLEDGED, 1, queue -> queue.receive(true)::acknowledge),
            new Case("remove, with acknowledgement", ACKNOWLEDGED, 1, queue -> () -> queue.remove(2L)));

    static Stream<Arguments> cases() {
        return CASES.stream().flatMap(each -> OBSTACLES.stream().map(obstacle -> Arguments.of(each, obstacle)));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void anOperationInDoubtSaysSo_whateverKeepsItFromFindingOut(Case each, RuntimeException obstacle) {
        try (RemoteQueue<Long> queue = OnMemory.queue(memory, "queue", Codec.LONG, each.options, true)) {
            queue.addAll(List.of(1L, 2L));
            Runnable operation = each.operation.apply(queue);
            memory.leaveInDoubt(each.swap, () -> simulated.hook((_, _, _) -> {
                throw obstacle;
            }));

            assertThatThrownBy(operation::run).isInstanceOf(OutcomeUnknownException.class)
                    .satisfies(thrown -> assertThat(thrown.getSuppressed()).contains(obstacle));

            simulated.hook((_, _, _) -> { });
        }
    }

    /// Has each step fail with `obstacle` once a compare-and-swap has been carried out.
    private void failAfterSwap(RuntimeException obstacle) {
        AtomicBoolean isMade = new AtomicBoolean();
        simulated.hook((_, verb, _) -> {
            if (isMade.get()) {
                throw obstacle;
            }
            isMade.set(verb.equals("CAS"));
        });
    }

    /// The slots behind an element are read with the doorbell that takes it.
    @Test
    void whatWasTakenIsDeliveredThoughTheSessionWasClosedBehindIt() {
        try (RemoteQueue<Long> queue = OnMemory.queue(memory, "queue", Codec.LONG, PLAIN, true)) {
            queue.addAll(List.of(1L, 2L));
            failAfterSwap(new IllegalStateException("session is closed; another try at the read was not carried out"));

            assertThat(queue.poll()).isEqualTo(1);

            simulated.hook((_, _, _) -> { });
        }
    }

    /// Who knows where the first element is takes it with its first doorbell.
    @Test
    void whoIsGrantedNoLeaseToTakeWithIsToldWhy() {
        try (RemoteQueue<Long> queue = OnMemory.queue(memory, "queue", Codec.LONG, PLAIN, true)) {
            queue.addAll(List.of(1L, 2L));
            assertThat(queue.poll()).isEqualTo(1);
            memory.refuseReads(Failures.nodeUnavailable());

            assertThatThrownBy(queue::poll).isInstanceOf(NodeUnavailableException.class);

            memory.refuseReads(null);
            assertThat(queue.poll()).isEqualTo(2);
        }
    }

    @Test
    void whoFailsWithSomeElementsPutSaysHowMany() {
        try (RemoteQueue<Long> queue = OnMemory.queue(memory, "queue", Codec.LONG, PLAIN, true)) {
            failAfterSwap(Failures.nodeUnavailable());

            assertThatThrownBy(() -> queue.addAll(List.of(1L, 2L, 3L, 4L, 5L, 6L))).isInstanceOf(OutcomeUnknownException.class)
                    .hasMessageContaining("the first 4 of 6 elements were put").hasCauseInstanceOf(NodeUnavailableException.class);

            simulated.hook((_, _, _) -> { });
            assertThat(queue).containsExactly(1L, 2L, 3L, 4L);
        }
    }

    @Test
    void whoFailsWithSomeElementsTakenHandsThemOver() {
        try (RemoteQueue<Long> queue = OnMemory.queue(memory, "queue", Codec.LONG, PLAIN, true)) {
            queue.addAll(List.of(1L, 2L, 3L, 4L, 5L, 6L));
            List<Long> taken = new ArrayList<>();
            failAfterSwap(Failures.nodeUnavailable());

            int count = queue.drainTo(taken);

            assertThat(taken).hasSize(count).isNotEmpty();
            assertThatThrownBy(() -> queue.drainTo(taken)).isInstanceOf(NodeUnavailableException.class);
            simulated.hook((_, _, _) -> { });
            queue.drainTo(taken);
            assertThat(taken).containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
        }
    }
}
