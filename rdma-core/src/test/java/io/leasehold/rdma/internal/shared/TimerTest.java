package io.leasehold.rdma.internal.shared;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class TimerTest {
    @Test
    void tasksRunInTheOrderOfTheirTimes_unlessCancelled_alsoWhereTheClockWraps() throws Exception {
        AtomicLong clock = new AtomicLong(Long.MAX_VALUE - 15);
        Timer timer = new Timer("timer", clock::get);
        BlockingQueue<String> ran = new LinkedBlockingQueue<>();
        Future<?> never = timer.after(Long.MAX_VALUE, () -> ran.add("never"));
        Future<?> _ = timer.after(30, () -> ran.add("last"));
        Future<?> _ = timer.after(10, () -> ran.add("first"));
        Future<?> _ = timer.after(10, () -> ran.add("second"));
        timer.after(20, () -> ran.add("cancelled")).cancel(false);

        clock.addAndGet(30);

        assertThat(List.of(ran.take(), ran.take(), ran.take())).containsExactly("first", "second", "last");
        assertThat(never.cancel(false)).isTrue();
        clock.addAndGet(Long.MAX_VALUE / 4);
    }

    @Test
    void aTaskThatThrowsIsRepeated_andTheThreadEndsWhenIdle_andComesBack() throws Exception {
        Timer timer = Threads.timer("timer");
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        Semaphore runs = new Semaphore(0);
        Future<?> repeated = timer.every(1_000_000, () -> {
            runs.release();
            if (thread.complete(Thread.currentThread())) {
                throw new IllegalStateException("on purpose");
            }
        });
        runs.acquire(3);
        repeated.cancel(false);
        thread.get().join();

        CompletableFuture<Thread> next = new CompletableFuture<>();
        timer.after(0, () -> next.complete(Thread.currentThread())).get();
        assertThat(next.get()).isNotEqualTo(thread.get());
    }
}
