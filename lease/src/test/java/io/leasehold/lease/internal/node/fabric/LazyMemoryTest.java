package io.leasehold.lease.internal.node.fabric;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testkit.Await;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Timeout(60)
@EnabledOnOs(OS.LINUX)
final class LazyMemoryTest {
    @Test
    void theNodeComesToHaveAllItsPages_andTheyAreZero() {
        int bytes = (9 << 20) + 64;
        try (Arena arena = Arena.ofShared()) {
            MemorySegment memory = LazyMemory.allocate(bytes, arena, System::nanoTime).orElseThrow();
            Await.until(Duration.ofSeconds(50), "the process has all pages", () -> hasAllPages(memory));
            assertThat(memory.mismatch(MemorySegment.ofArray(new byte[bytes]))).isNegative();
        }
    }

    @SuppressWarnings("restricted")
    private static boolean hasAllPages(MemorySegment memory) {
        MethodHandle mincore = Linker.nativeLinker().downcallHandle(Linker.nativeLinker().defaultLookup().findOrThrow("mincore"),
                FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_LONG, ADDRESS));
        try (Arena arena = Arena.ofConfined()) {
            // With larger pages the system fills fewer of these.
            MemorySegment pages = arena.allocate(Math.ceilDiv(memory.byteSize(), 4096)).fill((byte) 1);
            assertThat((int) mincore.invokeExact(memory, memory.byteSize(), pages)).isZero();
            return pages.elements(JAVA_BYTE).allMatch(page -> (page.get(JAVA_BYTE, 0) & 1) == 1);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void takingAPageLosesNoWriteToIt() {
        try (Arena arena = Arena.ofShared()) {
            MemorySegment page = arena.allocate(JAVA_LONG);
            AtomicBoolean isOver = new AtomicBoolean();
            CompletableFuture<Void> taking = CompletableFuture.runAsync(() -> {
                while (!isOver.get()) {
                    LazyMemory.take(page);
                }
            });
            long lost = 0;
            for (long value = 1; value < 300_000; value++) {
                lost += (long) JAVA_LONG.varHandle().getAndSet(page, 0L, value) == value - 1 ? 0 : 1;
            }
            isOver.set(true);
            taking.join();
            assertThat(lost).isZero();
        }
    }
}
