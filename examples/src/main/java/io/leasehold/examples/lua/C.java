package io.leasehold.examples.lua;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.function.Consumer;

/// Calls to and from C functions whose arguments are all integers or pointers. Only the thread that runs Lua may use an instance.
///
/// On x86-64 and AArch64 such arguments travel in registers, and a function ignores those that it does not declare. One signature
/// therefore serves for all. Pointers stay `long`s, so that Java code cannot touch Lua's heap by accident.
@SuppressWarnings("restricted")
final class C {
    private static final Linker LINKER = Linker.nativeLinker();
    private static final int ARGUMENTS_MAX = 6;
    private static final MethodHandle DOWNCALL = LINKER.downcallHandle(
            FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
            Linker.Option.captureCallState("errno"));
    private static final Charset NATIVE = Charset.forName(System.getProperty("native.encoding"), Charset.defaultCharset());
    private static final long MEMCPY = function("memcpy");
    private static final long STRLEN = function("strlen");

    /// Java code that C calls. It must never call into Lua, since a Lua error would `longjmp` over its frames.
    interface Upcall {
        long call(long a, long b, long c, long d);
    }

    private final MemorySegment captured = Arena.ofAuto().allocate(Linker.Option.captureStateLayout());
    private final MemorySegment errno = memory(call(function("__errno_location")), Integer.BYTES);
    private final Consumer<Throwable> onFailure;

    /// @param onFailure ends the process when an upcall throws
    C(Consumer<Throwable> onFailure) {
        this.onFailure = onFailure;
    }

    /// A function or variable of the C library.
    static long function(String name) {
        return LINKER.defaultLookup().findOrThrow(name).address();
    }

    /// A view of memory that is *not* in the arena.
    static MemorySegment memory(long pointer, long bytes) {
        return MemorySegment.ofAddress(pointer).reinterpret(bytes);
    }

    static long word(long pointer) {
        return memory(pointer, Long.BYTES).get(JAVA_LONG, 0);
    }

    /// A string in the encoding in which the JVM received its arguments.
    static long string(Arena arena, String text) {
        byte[] bytes = text.getBytes(NATIVE);
        return arena.allocate(bytes.length + 1L).copyFrom(MemorySegment.ofArray(bytes)).address();
    }

    long call(long function, long... arguments) {
        long[] all = Arrays.copyOf(arguments, ARGUMENTS_MAX);
        try {
            return (long) DOWNCALL.invokeExact(MemorySegment.ofAddress(function), captured, all[0], all[1], all[2], all[3], all[4], all[5]);
        } catch (Throwable e) {
            throw new IllegalStateException("a downcall failed", e);
        }
    }

    /// The `errno` of the last call.
    int lastError() {
        return captured.get(JAVA_INT, 0);
    }

    /// Sets the `errno` that C sees after an upcall. The JVM's own work changes it, so this must come last.
    void setError(int error) {
        errno.set(JAVA_INT, 0, error);
    }

    /// Copies in native code, where the thread may wait for a page without holding up a safepoint.
    void copy(long to, long from, long bytes) {
        call(MEMCPY, to, from, bytes);
    }

    /// Copies a string out of Lua's heap.
    MemorySegment copyString(Arena arena, long string) {
        MemorySegment copy = arena.allocate(call(STRLEN, string) + 1);
        copy(copy.address(), string, copy.byteSize());
        return copy;
    }

    /// A C function that runs `target`.
    long upcall(Upcall target) {
        Upcall guarded = (a, b, c, d) -> {
            try {
                return target.call(a, b, c, d);
            } catch (RuntimeException | Error e) {
                onFailure.accept(e);
                throw e;
            }
        };
        FunctionDescriptor signature = FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG);
        MethodType type = signature.toMethodType();
        try {
            MethodHandle handle = MethodHandles.lookup().findVirtual(Upcall.class, "call", type).bindTo(guarded);
            return LINKER.upcallStub(handle, signature, Arena.global()).address();
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Upcall.call", e);
        }
    }
}
