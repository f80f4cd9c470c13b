package io.leasehold.structures.internal.client.arena;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.common.base.Throwables;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/// Makes the system calls of 64-bit Linux, and calls `memcpy`. No downcall is *critical*, so the JVM reaches a safepoint while one waits.
/// Not thread-safe.
@SuppressWarnings("restricted")
final class Libc {
    /// The numbers of the system calls on x86-64 and on AArch64.
    enum Call {
        READ(0, 63), WRITE(1, 64), CLOSE(3, 57), MMAP(9, 222), MUNMAP(11, 215), IOCTL(16, 29), MADVISE(28, 233), PPOLL(271, 73),
        EVENTFD(290, 19), EXIT_GROUP(231, 94), USERFAULTFD(323, 282);

        private final long number;

        Call(int x86, int arm) {
            number = System.getProperty("os.arch").equals("aarch64") ? arm : x86;
        }
    }

    static final int EINTR = 4;
    static final int EAGAIN = 11;
    private static final Linker LINKER = Linker.nativeLinker();
    private static final MethodHandle SYSCALL = LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow("syscall"),
            FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
            Linker.Option.firstVariadicArg(1), Linker.Option.captureCallState("errno"));
    private static final MethodHandle MEMCPY = LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow("memcpy"),
            FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG, JAVA_LONG));
    private static final MethodHandle STRERROR = LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow("strerror"),
            FunctionDescriptor.of(ADDRESS, JAVA_INT));

    private final MemorySegment errno = Arena.ofAuto().allocate(Linker.Option.captureStateLayout());

    /// Returns the result, or the negated error number.
    long call(Call call, long a, long b, long c) {
        return call(call, a, b, c, 0, 0);
    }

    long call(Call call, long a, long b, long c, long d, long e) {
        try {
            long result = (long) SYSCALL.invokeExact(errno, call.number, a, b, c, d, e, 0L);
            return result == -1 ? -errno.get(JAVA_INT, 0) : result;
        } catch (Throwable t) {
            throw unchecked(t);
        }
    }

    /// Returns a result that is no error.
    static long require(long result, String what) {
        if (result >= 0) {
            return result;
        }
        String reason;
        try {
            reason = ((MemorySegment) STRERROR.invokeExact((int) -result)).reinterpret(Integer.MAX_VALUE).getString(0);
        } catch (Throwable t) {
            throw unchecked(t);
        }
        throw new IllegalStateException(what + " failed: " + reason);
    }

    static void copy(long to, long from, long bytes) {
        try {
            MEMCPY.invokeExact(to, from, bytes);
        } catch (Throwable t) {
            throw unchecked(t);
        }
    }

    private static RuntimeException unchecked(Throwable thrown) {
        Throwables.throwIfUnchecked(thrown);
        return new IllegalStateException(thrown);
    }
}
