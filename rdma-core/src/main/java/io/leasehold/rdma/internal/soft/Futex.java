package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.internal.CLibrary;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/// Sleeping on a 32-bit word that two processes share: Linux's `futex` system call, on x86-64 and AArch64.
///
/// Both calls answer nothing: whoever waits looks at what it waits for and not at why it woke, and an interrupted, late or
/// needless call is an ordinary one.
final class Futex {
    private static final int WAIT = 0;
    private static final int WAKE = 1;
    private static final int ALL_WAITERS = Integer.MAX_VALUE;
    private static final long NANOS_PER_SECOND = 1_000_000_000L;
    /// Bytes of the time-out that [#await] is handed.
    static final int TIMESPEC_BYTES = 2 * Long.BYTES;

    private static final long NUMBER = number();
    /// The C library has no function for this call.
    private static final @Nullable MemorySegment SYSCALL = NUMBER < 0 ? null : CLibrary.find("syscall").orElse(null);

    private Futex() {
    }

    /// Whether this system has it.
    static boolean isAvailable() {
        return SYSCALL != null;
    }

    /// The number of the system call; -1 where this class does not know it.
    private static long number() {
        if (!System.getProperty("os.name").equals("Linux")) {
            return -1;
        }
        return switch (System.getProperty("os.arch")) {
            case "amd64", "x86_64" -> 202;
            case "aarch64" -> 98;
            default -> -1;
        };
    }

    /// Sleeps while the word is `expected`, at most for `nanos`.
    ///
    /// @param timespec memory of [#TIMESPEC_BYTES] for this call to use
    static void await(long word, int expected, long nanos, long timespec) {
        NativeMemory.putLong(timespec, nanos / NANOS_PER_SECOND);
        NativeMemory.putLong(timespec + Long.BYTES, nanos % NANOS_PER_SECOND);
        call(word, WAIT, expected, timespec);
    }

    /// Wakes whoever sleeps on the word.
    static void wake(long word) {
        call(word, WAKE, ALL_WAITERS, 0);
    }

    private static void call(long word, int operation, int value, long timespec) {
        MemorySegment syscall = SYSCALL;
        if (syscall == null) {
            throw new IllegalStateException("no futex here: the caller had to ask isAvailable()");
        }
        long _ = CLibrary.call(syscall, NUMBER, word, operation, value, timespec);
    }
}
