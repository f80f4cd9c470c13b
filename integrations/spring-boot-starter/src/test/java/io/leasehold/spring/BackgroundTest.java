package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class BackgroundTest {
    @Test
    void jobsMayWaitForEachOther_onABoundedNumberOfPlatformThreads() {
        int jobs = 3 * Background.THREADS_MAX;
        CountDownLatch begun = new CountDownLatch(jobs);

        List<CompletableFuture<Thread>> threads = IntStream.range(0, jobs).mapToObj(_ -> CompletableFuture.supplyAsync(() -> {
            begun.countDown();
            Uninterruptibles.awaitUninterruptibly(begun);
            return Thread.currentThread();
        }, Background::start)).toList();

        assertThat(threads).map(CompletableFuture::join).filteredOn(thread -> !thread.isVirtual())
                .hasSizeBetween(1, Background.THREADS_MAX);
    }

    @Test
    void loadersInheritFromWhoeverHasPreparedThem_alsoBeyondTheBound() {
        int jobs = 3 * Background.THREADS_MAX;
        ThreadLocal<Integer> tenant = new InheritableThreadLocal<>();
        CountDownLatch begun = new CountDownLatch(jobs);

        List<CompletableFuture<Thread>> threads = IntStream.range(0, jobs).mapToObj(number -> {
            tenant.set(number);
            Executor loader = Background.loader();
            tenant.remove();
            return CompletableFuture.supplyAsync(() -> {
                begun.countDown();
                Uninterruptibles.awaitUninterruptibly(begun);
                assertThat(tenant.get()).isEqualTo(number);
                return Thread.currentThread();
            }, loader);
        }).toList();

        assertThat(threads).map(CompletableFuture::join).filteredOn(thread -> !thread.isVirtual())
                .hasSizeBetween(1, Background.THREADS_MAX);
    }

    @Test
    void eachJobHasItsCallersClassLoader() {
        for (int job = 0; job < 2 * Background.THREADS_MAX; job++) {
            ClassLoader own = new ClassLoader(getClass().getClassLoader()) { };
            Thread.currentThread().setContextClassLoader(own);

            assertThat(CompletableFuture.supplyAsync(() -> Thread.currentThread().getContextClassLoader(), Background::start).join())
                    .isSameAs(own);
        }
    }
}
