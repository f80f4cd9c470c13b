package io.leasehold.structures.internal.client.async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.client.async.AsyncOperation.Kind;
import io.leasehold.structures.internal.retry.SystemSources;
import io.leasehold.structures.internal.retry.TimeLimit;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class AcceptedWorkTest {
    private static final Duration LONG = Duration.ofSeconds(50);
    private static final int SHARE_BYTES = 64 << 20;

    private final HeapShare share = new HeapShare(SHARE_BYTES);
    private final CountDownLatch end = new CountDownLatch(1);
    private final AcceptedWork work = work(LONG);
    private final AsyncWorkers workers = new AsyncWorkers(work);

    @AfterEach
    void endAll() {
        end.countDown();
    }

    private AcceptedWork work(Duration timeout) {
        return new AcceptedWork("test", new TimeLimit(timeout, "its.timeout"), SystemSources.PACING, share);
    }

    private static <T> CompletableFuture<T> write(AsyncWorkers on, long bytes, Supplier<T> step) {
        return on.run(new AsyncOperation<>(Kind.WRITE, bytes), step);
    }

    private int block() {
        Uninterruptibles.awaitUninterruptibly(end);
        return 0;
    }

    private List<CompletableFuture<Integer>> blocked(AsyncWorkers on, int count, long bytes) {
        return Stream.generate(() -> write(on, bytes, this::block)).limit(count).toList();
    }

    private static Thread whenWaiting(Runnable step) {
        Thread thread = Thread.ofPlatform().daemon().start(step);
        Await.until(LONG, "it waits", () -> thread.getState() == Thread.State.WAITING);
        return thread;
    }

    @Test
    void completesWithTheAnswerOrTheFailure() {
        assertThat(write(workers, 0, () -> 7).join()).isEqualTo(7);
        assertThatThrownBy(write(workers, 0, () -> Integer.parseInt("no"))::join).hasCauseInstanceOf(NumberFormatException.class);
    }

    @Test
    void noMoreThreadsThanPromised() {
        AtomicInteger now = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        Stream.generate(() -> write(workers, 0, () -> {
            most.accumulateAndGet(now.incrementAndGet(), Math::max);
            LockSupport.parkNanos(1);
            return now.decrementAndGet();
        })).limit(1000).toList().forEach(CompletableFuture::join);
        assertThat(most.get()).isBetween(1, AsyncWorkers.THREADS_MAX);
    }

    @Test
    void anAnswerThatNobodyTakesIsGivenBack() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        CompletableFuture<String> back = new CompletableFuture<>();
        CompletableFuture<String> future = workers.run(new AsyncOperation<String>(Kind.TAKE, 0, 0, back::complete), () -> {
            begun.countDown();
            block();
            return "element";
        });
        begun.await();
        assertThat(future.cancel(false)).isFalse();
        future.obtrudeValue("forced");
        end.countDown();
        assertThat(back.join()).isEqualTo("element");
    }

    @Test
    void tooManyPendingAreRefused() {
        List<CompletableFuture<Integer>> all = blocked(workers, AcceptedWork.PENDING_MAX, 0);
        assertThatThrownBy(write(workers, 0, () -> 1)::join).hasCauseInstanceOf(RejectedExecutionException.class)
                .hasMessageContaining("65536");
        end.countDown();
        all.forEach(CompletableFuture::join);
        assertThat(write(workers, 0, () -> 1).join()).isEqualTo(1);
    }

    @Test
    void handlesShareTheirBytes_butEachKeepsAFew() {
        List<CompletableFuture<Integer>> flood = blocked(workers, 100, 1 << 20);
        assertThat(flood).filteredOn(future -> !future.isDone()).hasSize(63);
        assertThatThrownBy(flood.getLast()::join).hasCauseInstanceOf(RejectedExecutionException.class)
                .hasMessageContainingAll("no effect", "waitingForRoom");
        assertThat(blocked(new AsyncWorkers(work(LONG)), 2, 2L * SHARE_BYTES)).map(CompletableFuture::isDone).containsExactly(false, true);
        assertThat(blocked(new AsyncWorkers(work(LONG)), 3, 100_000)).map(CompletableFuture::isDone).containsExactly(false, false, true);
        end.countDown();
        Await.until(LONG, "all bytes are back", () -> share.hasRoomFor(SHARE_BYTES));
    }

    @Test
    void aCallerWaitsForRoom_untilItIsInterrupted() throws InterruptedException {
        List<CompletableFuture<Integer>> _ = blocked(workers, 1, AcceptedWork.WINDOW_BYTES);
        List<AsyncOperation<Integer>> late = List.of(new AsyncOperation<>(Kind.WRITE, 1), new AsyncOperation<>(Kind.WRITE, 1));
        List<Thread> callers = late.stream().map(operation -> whenWaiting(() -> {
            synchronized (work) {
                if (work.admit(operation, true)) {
                    workers.start(workers.jobOf(operation, () -> 1, _ -> { }));
                }
            }
        })).toList();
        callers.getFirst().interrupt();
        assertThatThrownBy(late.getFirst().future()::join).hasCauseInstanceOf(RejectedExecutionException.class);
        assertThat(late.getLast().future()).isNotDone();
        end.countDown();
        assertThat(late.getLast().future().join()).isOne();
    }

    @Test
    void anOperationThatGetsNoTurnEndsByTheTimeout_andNeverRuns() {
        AtomicInteger runs = new AtomicInteger();
        AsyncWorkers hasty = new AsyncWorkers(work(Duration.ofMillis(1)));
        List<CompletableFuture<Integer>> busy = Stream.generate(() -> hasty.run(new AsyncOperation<Integer>(Kind.TAKE, 0, LONG.toNanos(),
                null), this::block)).limit(AsyncWorkers.THREADS_MAX).toList();
        CompletableFuture<Integer> patient = hasty.run(new AsyncOperation<>(Kind.TAKE, 0, LONG.toNanos(), null), () -> 7);
        assertThatThrownBy(write(hasty, 0, runs::incrementAndGet)::join).hasCauseInstanceOf(NodeUnavailableException.class)
                .hasMessageContainingAll("no effect", "its.timeout", "other operations");
        end.countDown();
        busy.forEach(CompletableFuture::join);
        assertThat(patient.join()).isEqualTo(7);
        assertThat(runs).hasValue(0);
    }

    @Test
    void aCloseWaitsForWhatIsAccepted_alsoWhenInterrupted() throws InterruptedException {
        List<CompletableFuture<Integer>> accepted = blocked(workers, 100, 0);
        AtomicBoolean isInterrupted = new AtomicBoolean();
        Thread closer = whenWaiting(() -> {
            work.close();
            isInterrupted.set(Thread.interrupted());
        });
        assertThatThrownBy(write(workers, 0, () -> 1)::join).hasCauseInstanceOf(IllegalStateException.class).hasMessageContaining("closed");
        closer.interrupt();
        end.countDown();
        closer.join();
        assertThat(accepted).map(CompletableFuture::join).containsOnly(0);
        assertThat(isInterrupted).isTrue();
    }

    @Test
    void aCloseThrowsWithTheNumberOfUnfinishedWrites() {
        AcceptedWork hasty = work(Duration.ofMillis(50));
        AsyncWorkers own = new AsyncWorkers(hasty);
        CountDownLatch begun = new CountDownLatch(AsyncWorkers.THREADS_MAX);
        List<CompletableFuture<Integer>> all = Stream.generate(() -> own.run(new AsyncOperation<Integer>(Kind.WRITE, 0, LONG.toNanos(),
                null), () -> {
                    begun.countDown();
                    return block();
                })).limit(40).toList();
        CompletableFuture<Integer> _ = own.run(new AsyncOperation<>(Kind.READ, 0), () -> 0);
        Uninterruptibles.awaitUninterruptibly(begun);
        assertThat(all.getLast().cancel(false)).isTrue();
        assertThatExceptionOfType(OutcomeUnknownException.class).isThrownBy(hasty::close)
                .withMessageContainingAll("39 of its asynchronous writes", "32 may have taken effect");
        assertThatThrownBy(all.get(38)::join).hasCauseInstanceOf(IllegalStateException.class);
        hasty.close();
    }

    @Test
    void aCallbackThatBlocksDoesNotHangClose() {
        CountDownLatch attached = new CountDownLatch(1);
        CompletableFuture<Integer> future = write(workers, 0, () -> {
            Uninterruptibles.awaitUninterruptibly(attached);
            return 1;
        });
        CompletableFuture<Integer> callback = future.thenApply(_ -> block());
        attached.countDown();
        work.close();
        Await.until(LONG, "it has completed", future::isDone);
        assertThat(callback).isNotDone();
    }
}
