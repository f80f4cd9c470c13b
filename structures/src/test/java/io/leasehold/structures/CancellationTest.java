package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.memory.SimulatedMemory;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A caller cancels or completes a future while its operation has a request in flight.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class CancellationTest {
    private final SimulatedMemory memory = SimulatedMemory.alone(MapRoot.bytes(8));
    private final CountDownLatch response = new CountDownLatch(1);

    @AfterEach
    void respond() {
        response.countDown();
    }

    private RemoteQueue<Integer> queue(boolean isAcknowledged) {
        QueueOptions options = QueueOptions.unbounded();
        return OnMemory.queue(memory, "queue", Codec.INT, isAcknowledged ? options.acknowledged(Duration.ofHours(1)) : options, true);
    }

    /// Starts an operation and holds up its first request until [#respond()].
    private <T> CompletableFuture<T> inFlight(Supplier<CompletableFuture<T>> operation) {
        CountDownLatch request = new CountDownLatch(1);
        MapWorld.before(memory, _ -> true, () -> {
            request.countDown();
            Uninterruptibles.awaitUninterruptibly(response);
        });
        CompletableFuture<T> future = operation.get();
        Uninterruptibles.awaitUninterruptibly(request);
        return future;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTakeThatFindsAnElementDeliversIt(boolean isAcknowledged) {
        try (var queue = queue(isAcknowledged)) {
            queue.add(7);
            CompletableFuture<Integer> take = inFlight(queue.async()::take);
            assertThat(take.cancel(true)).isFalse();
            assertThat(take.complete(-1)).isFalse();
            assertThat(take.completeExceptionally(new TimeoutException())).isFalse();
            respond();
            assertThat(take.join()).isEqualTo(7);
        }
    }

    @Test
    void aTakeThatFindsNothingIsCancelled() throws InterruptedException {
        try (var queue = queue(false)) {
            CompletableFuture<Integer> take = inFlight(queue.async()::take);
            Thread canceller = Thread.ofPlatform().start(() -> take.cancel(true));
            Await.until(Duration.ofSeconds(60), "the cancellation", () -> canceller.getState() != Thread.State.RUNNABLE);
            respond();
            canceller.join();
            assertThatThrownBy(take::join).isInstanceOf(CancellationException.class);
            queue.add(7);
            assertThat(queue.poll()).isEqualTo(7);
        }
    }

    @Test
    void aTimeoutAppliesOnceTheRequestHasFoundNothing() {
        try (var queue = queue(true)) {
            CompletableFuture<Delivery<Integer>> receive = inFlight(() -> queue.async().receive(Duration.ofDays(1)));
            assertThat(receive.completeExceptionally(new TimeoutException())).isFalse();
            respond();
            assertThatThrownBy(receive::join).hasCauseInstanceOf(TimeoutException.class);
            assertThatThrownBy(queue.async().take().orTimeout(1, TimeUnit.MILLISECONDS)::join).hasCauseInstanceOf(TimeoutException.class);
        }
    }

    @Test
    void anOfferInFlightCannotBeCancelled() {
        try (var queue = queue(false)) {
            CompletableFuture<Boolean> offer = inFlight(() -> queue.async().offer(7));
            assertThat(offer.cancel(true)).isFalse();
            respond();
            assertThat(offer.join()).isTrue();
        }
    }

    @Test
    void aMapReadInFlightCanBeCancelledButAWriteCannot() {
        try (var map = OnMemory.map(memory, "map", Codec.INT, Codec.INT, MapWorld.OPTIONS)) {
            assertThat(inFlight(() -> map.async().get(1)).cancel(true)).isTrue();
            CompletableFuture<Integer> put = inFlight(() -> map.async().put(2, 2));
            assertThat(put.cancel(true)).isFalse();
            respond();
            assertThat(put.join()).isNull();
            assertThat(map.get(2)).isEqualTo(2);
        }
    }
}
