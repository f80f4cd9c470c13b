package io.leasehold.structures;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testsupport.Jvm;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
@Timeout(60)
@SuppressWarnings("restricted")
final class NativePointersTest {
    private static final int PAGE = 4096;
    private static final int RESIDENT_PAGES = 64;
    private static final int BYTES = 10 * RESIDENT_PAGES * PAGE;

    private static long libc(String function, long a, long b, long c) {
        Linker linker = Linker.nativeLinker();
        try {
            return (long) linker.downcallHandle(linker.defaultLookup().findOrThrow(function),
                    FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG)).invokeExact(a, b, c);
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    private static long residentPages(long pointer, long bytes) {
        try (Arena local = Arena.ofConfined()) {
            MemorySegment flags = local.allocate(bytes / PAGE);
            assertThat((int) libc("mincore", pointer, bytes, flags.address())).isZero();
            return IntStream.range(0, (int) flags.byteSize()).filter(page -> (flags.get(JAVA_BYTE, page) & 1) != 0).count();
        }
    }

    @Test
    void nativeThreadsAndAccessorsShareMemory_withinTheResidentLimit() throws InterruptedException {
        try (TestCluster nodes = Clusters.start(2, Link.TCP)) {
            ArenaBuilder builder = RemoteArena.builder(nodes.session(Clusters.WRITER)).named("heap").residentBytes(RESIDENT_PAGES * PAGE)
                    .nativePointers(_ -> { });
            try (RemoteArena arena = builder.open()) {
                long address = arena.malloc(2L * BYTES);
                long pointer = arena.pointer(address);
                arena.setRoot(address);
                // Its faults would keep carriers from the virtual threads that serving them needs.
                assertThatThrownBy(CompletableFuture.supplyAsync(() -> arena.pointer(address), Thread::startVirtualThread)::join)
                        .hasCauseInstanceOf(IllegalStateException.class).hasMessageContaining("platform threads");
                Thread other = Thread.ofPlatform().start(() -> libc("memset", pointer, 7, BYTES));
                libc("memset", pointer + BYTES, 7, BYTES);
                other.join();
                assertThat((int) libc("memcmp", pointer, pointer + BYTES, BYTES)).isZero();
                for (int at = 0; at < BYTES; at += 16 * PAGE) {
                    assertThat(arena.getByte(address + at)).isEqualTo((byte) 7);
                    // The page is resident and clean, so only write protection can reveal this.
                    libc("memset", pointer + at, 9, 1);
                    assertThat(residentPages(pointer, 2L * BYTES)).isBetween(1L, (long) RESIDENT_PAGES);
                }
                arena.putByte(address + 2L * BYTES - 1, (byte) 5);
                assertThat(libc("memchr", pointer, 5, 2L * BYTES)).isEqualTo(pointer + 2L * BYTES - 1);
                assertThatThrownBy(() -> arena.read(address, MemorySegment.ofAddress(pointer))).hasMessageContaining("must not touch");
            }
            try (RemoteArena arena = builder.open()) {
                for (int at = 0; at < BYTES; at += 16 * PAGE) {
                    assertThat(arena.getShort(arena.root() + at)).isEqualTo((short) 0x0709);
                }
            }
        }
    }

    @Test
    @Tag("long")
    void aWildPointerEndsTheProcess() throws Exception {
        Process process = Jvm.of(Wild.class).shortLived().builder().redirectErrorStream(true).start();
        try {
            assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8)).contains("told: native code touched");
            assertThat(process.waitFor()).isEqualTo(135);
        } finally {
            process.destroyForcibly();
        }
    }

    static final class Wild {
        private Wild() {
        }

        public static void main(String[] arguments) {
            RemoteArena arena = RemoteArena.builder(Clusters.start(1, Link.LOCAL).session(Clusters.WRITER))
                    .nativePointers(failure -> System.out.println("told: " + failure.getMessage())).open();
            libc("memset", arena.pointer(1 << 30), 1, 1);
        }
    }
}
