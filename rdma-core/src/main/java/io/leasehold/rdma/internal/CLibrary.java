package io.leasehold.rdma.internal;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.Optional;

/// The functions of the C library that shared memory needs, on x86-64 and AArch64 under Linux.
///
/// Each further signature takes a new JVM some 20 ms to link, so all have the same one. That is sound on these systems, where integers and
/// pointers take one register each, variadic or not, and a function ignores the arguments that it does not expect.
public final class CLibrary {
    private static final int ENOENT = 2;
    private static final FunctionDescriptor WORDS = FunctionDescriptor.of(ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG,
            ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG);
    // A constant, for the compiler.
    @SuppressWarnings("restricted")
    private static final MethodHandle CALL = Linker.nativeLinker().downcallHandle(WORDS, Linker.Option.firstVariadicArg(1));

    private CLibrary() {
    }

    public static Optional<MemorySegment> find(String function) {
        return Linker.nativeLinker().defaultLookup().find(function);
    }

    /// Calls a function. Pointers are passed as numbers, so that no call makes an object.
    public static long call(MemorySegment function, long first, long second, long third, long fourth, long fifth) {
        return call(function, first, second, third, fourth, fifth, 0);
    }

    /// As the other, for a function that every C library of Linux has.
    public static long callByName(String name, long... arguments) {
        long[] all = Arrays.copyOf(arguments, WORDS.argumentLayouts().size());
        return call(find(name).orElseThrow(), all[0], all[1], all[2], all[3], all[4], all[5]);
    }

    private static long call(MemorySegment function, long first, long second, long third, long fourth, long fifth, long sixth) {
        try {
            return (long) CALL.invokeExact(function, first, second, third, fourth, fifth, sixth);
        } catch (Throwable e) {
            throw new IllegalStateException("a call of the C library has thrown", e);
        }
    }

    /// Calls a function that returns an `int`, which is negative if it has failed and changed nothing.
    ///
    /// @param subject what the call is about, for the message
    /// @throws NoSuchFileException if that does not exist
    public static int checked(String name, String subject, long first, long second, long third) throws IOException {
        MemorySegment function = find(name).orElse(null);
        if (function == null) {
            throw new IOException("the C library has no " + name);
        }
        int result = (int) call(function, first, second, third, 0, 0);
        return result >= 0 ? result : repeat(function, name, subject, first, second, third);
    }

    /// Linux frees the descriptor even if this fails, so a second attempt could close that of another thread.
    public static void close(int descriptor) {
        long _ = call(find("close").orElseThrow(), descriptor, 0, 0, 0, 0);
    }

    /// Repeats a call that has failed, with the signature that also tells why.
    @SuppressWarnings("restricted")
    private static int repeat(MemorySegment function, String name, String subject, long first, long second, long third)
            throws IOException {
        MemoryLayout layout = Linker.Option.captureStateLayout();
        int errno;
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment state = arena.allocate(layout);
            long result = (long) Linker.nativeLinker()
                    .downcallHandle(function, WORDS, Linker.Option.firstVariadicArg(1), Linker.Option.captureCallState("errno"))
                    .invokeExact(state, first, second, third, 0L, 0L, 0L);
            if ((int) result >= 0) {
                return (int) result;
            }
            errno = state.get(ValueLayout.JAVA_INT, layout.byteOffset(MemoryLayout.PathElement.groupElement("errno")));
        } catch (Throwable e) {
            throw new IllegalStateException(name, e);
        }
        throw errno == ENOENT ? new NoSuchFileException(subject) : new ErrnoException(name, subject, errno);
    }
}
