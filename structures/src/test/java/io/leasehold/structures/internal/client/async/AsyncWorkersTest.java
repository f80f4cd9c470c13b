package io.leasehold.structures.internal.client.async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.internal.retry.SystemSources;
import io.leasehold.structures.internal.retry.TimeLimit;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
final class AsyncWorkersTest {
    @Test
    void completesWithTheAnswerOrTheFailure() {
        try (AsyncWorkers workers = workers()) {
            assertThat(workers.run(() -> 7).join()).isEqualTo(7);
            CompletableFuture<Integer> failed = workers.run(() -> {
                throw new IllegalArgumentException("no");
            });
            assertThatThrownBy(failed::join).isInstanceOf(CompletionException.class).hasRootCauseMessage("no");
        }
    }

    @Test
    void operationsThatWaitLeaveThreadsToThoseThatEndTheWait() {
        AtomicInteger permits = new AtomicInteger();
        try (AsyncWorkers workers = workers()) {
            List<CompletableFuture<Integer>> waiting = new ArrayList<>();
            for (int i = 0; i < 10 * AsyncWorkers.THREADS_MAX; i++) {
                waiting.add(workers.attempt(() -> permits.get() > 0 ? permits.getAndDecrement() : null, Long.MAX_VALUE, null,
                        answer -> { }));
            }
            workers.run(() -> permits.addAndGet(1_000)).join();
            waiting.forEach(CompletableFuture::join);
        }
    }

    @Test
    void anAttemptEndsAtItsDeadlineWithNull() {
        AtomicInteger attempts = new AtomicInteger();
        // By this clock each attempt takes a millisecond, and nothing else any time.
        try (AsyncWorkers workers = new AsyncWorkers("test", TimeLimit.DEFAULT,
                new SystemSources(() -> TimeUnit.MILLISECONDS.toNanos(attempts.get()), new Random(0)))) {
            CompletableFuture<Integer> none = workers.attempt(() -> {
                attempts.incrementAndGet();
                return null;
            }, TimeUnit.MILLISECONDS.toNanos(5), null, answer -> { });
            assertThat(none.join()).isNull();
            assertThat(attempts).hasValue(5);
        }
    }

    @Test
    void noMoreThreadsThanPromised() {
        AtomicInteger now = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        try (AsyncWorkers workers = workers()) {
            List<CompletableFuture<Integer>> all = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                all.add(workers.run(() -> {
                    most.accumulateAndGet(now.incrementAndGet(), Math::max);
                    Thread.yield();
                    return now.decrementAndGet();
                }));
            }
            all.forEach(CompletableFuture::join);
            assertThat(most.get()).isBetween(1, AsyncWorkers.THREADS_MAX);
        }
    }

    @Test
    void anAnswerThatNobodyTakesIsGivenBack() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch cancelled = new CountDownLatch(1);
        CountDownLatch returned = new CountDownLatch(1);
        AtomicReference<String> back = new AtomicReference<>();
        try (AsyncWorkers workers = workers()) {
            CompletableFuture<String> future = workers.attempt(() -> {
                begun.countDown();
                await(cancelled);
                return "element";
            }, 0, null, answer -> {
                back.set(answer);
                returned.countDown();
            });
            begun.await();
            assertThat(future.cancel(false)).isFalse();
            future.obtrudeValue("forced");
            cancelled.countDown();
            returned.await();
            assertThat(back.get()).isEqualTo("element");
        }
    }

    @Test
    void tooManyPendingAreRefused() {
        CountDownLatch end = new CountDownLatch(1);
        try (AsyncWorkers workers = workers()) {
            List<CompletableFuture<?>> all = new ArrayList<>();
            for (int i = 0; i < AsyncWorkers.PENDING_MAX; i++) {
                all.add(workers.run(() -> {
                    await(end);
                    return 0;
                }));
            }
            assertThatThrownBy(workers.run(() -> 1)::join).hasCauseInstanceOf(RejectedExecutionException.class)
                    .hasMessageContaining("65536");
            end.countDown();
            all.forEach(CompletableFuture::join);
            assertThat(workers.run(() -> 1).join()).isEqualTo(1);
        }
    }

    @Test
    void closeFailsWhatWaitsAndLetsEndWhatRuns() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        AsyncWorkers workers = workers();
        CompletableFuture<Integer> running = workers.run(() -> {
            begun.countDown();
            await(end);
            return 3;
        });
        CompletableFuture<Integer> waiting = workers.attempt(() -> null, Long.MAX_VALUE, null, answer -> { });
        begun.await();
        workers.close();
        assertThatThrownBy(waiting::join).hasCauseInstanceOf(IllegalStateException.class).hasMessageContaining("closed");
        assertThatThrownBy(workers.run(() -> 1)::join).hasCauseInstanceOf(IllegalStateException.class);
        end.countDown();
        assertThat(running.join()).isEqualTo(3);
    }

    private static AsyncWorkers workers() {
        return new AsyncWorkers("test", TimeLimit.fixed(Duration.ofMinutes(1)), SystemSources.PACING);
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void anOperationThatGetsNoTurnEndsByTheTimeout_andNeverRuns() {
        CountDownLatch end = new CountDownLatch(1);
        AtomicInteger runs = new AtomicInteger();
        try (AsyncWorkers workers = new AsyncWorkers("test", new TimeLimit(Duration.ofMillis(1), "its.timeout"), SystemSources.PACING)) {
            List<CompletableFuture<Integer>> busy = Stream.generate(() -> workers.<Integer>run(() -> {
                await(end);
                return 0;
            })).limit(AsyncWorkers.THREADS_MAX).toList();
            CompletableFuture<Integer> patient = workers.attempt(() -> 7, Long.MAX_VALUE, null, _ -> { });
            assertThatThrownBy(workers.run(runs::incrementAndGet)::join).hasCauseInstanceOf(NodeUnavailableException.class)
                    .hasMessageContainingAll("no effect", "its.timeout", "other operations");
            end.countDown();
            busy.forEach(CompletableFuture::join);
            assertThat(patient.join()).isEqualTo(7);
            assertThat(workers.run(runs::incrementAndGet).join()).isOne();
        }
    }

    @Test
    void aCallbackThatBlocksDoesNotHangClose() {
        CountDownLatch end = new CountDownLatch(1);
        AsyncWorkers workers = workers();
        Waiters waiters = new Waiters(CompletableFuture::new);
        CompletableFuture<Object> waiting = workers.attempt(() -> null, Long.MAX_VALUE, null, _ -> { }, waiters);
        waiting.whenComplete((_, _) -> await(end));
        Await.until(Duration.ofSeconds(20), "it waits", () -> !waiters.isEmpty());
        workers.close();
        Await.until(Duration.ofSeconds(20), "it has failed", waiting::isCompletedExceptionally);
        end.countDown();
    }
}
