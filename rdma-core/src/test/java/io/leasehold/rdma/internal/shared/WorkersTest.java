package io.leasehold.rdma.internal.shared;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Phaser;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class WorkersTest {
    private static final int THREADS = 3;
    private static final int JOBS = 200;

    private final Set<Thread> used = ConcurrentHashMap.newKeySet();

    @Test
    void jobsBeyondTheBoundRunOnVirtualThreads_soThatAllMayWaitForEachOther() throws Exception {
        Workers workers = Workers.overflowing(THREADS, false);
        Phaser all = new Phaser(JOBS);
        for (int job = 0; job < JOBS; job++) {
            workers.start("job", () -> {
                used.add(Thread.currentThread());
                all.arriveAndAwaitAdvance();
            });
        }
        all.awaitAdvanceInterruptibly(0);
        assertThat(used).hasSize(JOBS).filteredOn(thread -> !thread.isVirtual()).hasSizeLessThanOrEqualTo(THREADS);
    }

    @Test
    void jobsInheritFromWhoeverHasPreparedThem_alsoBeyondTheBound() throws Exception {
        Workers workers = Workers.overflowing(THREADS, false);
        ThreadLocal<Integer> tenant = new InheritableThreadLocal<>();
        Map<Integer, Integer> seen = new ConcurrentHashMap<>();
        Phaser all = new Phaser(JOBS);
        for (int job = 0; job < JOBS; job++) {
            int number = job;
            tenant.set(number);
            Threads.Starter starter = workers.inheriting("job");
            tenant.set(-1);
            starter.start(() -> {
                used.add(Thread.currentThread());
                seen.put(number, tenant.get());
                all.arriveAndAwaitAdvance();
            });
        }
        tenant.remove();
        all.awaitAdvanceInterruptibly(0);
        assertThat(seen).hasSize(JOBS).allSatisfy((number, inherited) -> assertThat(inherited).isEqualTo(number));
        assertThat(used).filteredOn(thread -> !thread.isVirtual()).hasSize(THREADS);
    }

    @Test
    void aQueueingPoolRunsAllOnPlatformThreads_whichThenEnd_andComeBack() throws Exception {
        Workers workers = Workers.queueing(THREADS);
        for (int round = 0; round < 2; round++) {
            CountDownLatch done = new CountDownLatch(JOBS);
            for (int job = 0; job < JOBS; job++) {
                workers.start("job", () -> {
                    used.add(Thread.currentThread());
                    done.countDown();
                });
            }
            done.await();
            assertThat(used).noneMatch(Thread::isVirtual);
            for (Thread thread : used) {
                thread.join();
            }
        }
    }

    @Test
    void aJobInheritsNeitherTheFailureNorTheInterruptOfTheLast() throws Exception {
        Workers workers = Workers.queueing(1);
        CompletableFuture<Throwable> uncaught = new CompletableFuture<>();
        workers.start("first", () -> {
            Thread.currentThread().setUncaughtExceptionHandler((_, e) -> uncaught.complete(e));
            Thread.currentThread().interrupt();
            throw new IllegalStateException("on purpose");
        });
        CompletableFuture<String> next = new CompletableFuture<>();
        workers.start("next", () -> next.complete(Thread.currentThread().getName() + " " + Thread.interrupted()));
        assertThat(next.get()).isEqualTo("next false");
        assertThat(uncaught.get()).hasMessage("on purpose");
    }
}
