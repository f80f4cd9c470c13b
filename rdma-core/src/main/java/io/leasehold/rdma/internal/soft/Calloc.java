package io.leasehold.rdma.internal.soft;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/// Zeroed memory from libc, which leaves fresh pages untouched. An [Arena] writes to all of them.
@SuppressWarnings("restricted")
final class Calloc {
    private static final MethodHandle CALLOC = find("calloc", FunctionDescriptor.of(ADDRESS, JAVA_LONG, JAVA_LONG));
    private static final MethodHandle FREE = find("free", FunctionDescriptor.ofVoid(ADDRESS));

    private Calloc() {
    }

    private static MethodHandle find(String name, FunctionDescriptor descriptor) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), descriptor);
    }

    /// Returns memory that is aligned to words, and that `arena` frees.
    static MemorySegment allocate(long bytes, Arena arena) {
        MemorySegment memory;
        try {
            memory = (MemorySegment) CALLOC.invokeExact(1L, Math.max(Long.BYTES, bytes));
        } catch (Throwable e) {
            throw new IllegalStateException("calloc failed", e);
        }
        if (memory.address() == 0) {
            throw new OutOfMemoryError("libc has no " + bytes + " bytes");
        }
        return memory.reinterpret(bytes, arena, Calloc::free);
    }

    private static void free(MemorySegment memory) {
        try {
            FREE.invokeExact(memory);
        } catch (Throwable e) {
            throw new IllegalStateException("free failed", e);
        }
    }
}
