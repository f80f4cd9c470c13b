package io.leasehold.examples.lua;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasehold.lease.CapacityException;
import io.leasehold.structures.RemoteArena;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// Lua's allocator, on a [RemoteArena]. Not thread-safe.
///
/// An upcall costs several times as much as `malloc`. So each size up to 1,024 bytes, in steps of 16, has a stack of free blocks, which
/// [FastPaths] pops and pushes. The upcall fills an empty stack and halves a full one. The stacks lie outside the arena, and nothing
/// here touches a block.
///
/// ```
/// stacks + 2 × size:   top:8 | bottom:8 | limit:8 | unused:8      (pointers into the stack's array)
/// ```
final class Heap {
    private static final int STEP = 16;
    private static final int SMALL_MAX = 1024;
    private static final int TOP = 0;
    private static final int BOTTOM = 8;
    private static final int LIMIT = 16;
    private static final int HEADER_BYTES = 32;
    private static final int HEADERS_BYTES = (SMALL_MAX / STEP + 1) * HEADER_BYTES;
    /// A stack holds blocks of this many bytes together.
    private static final int STACKED_BYTES = 32 << 10;
    private static final int ARRAY_BYTES = STACKED_BYTES / STEP * Long.BYTES;

    private final RemoteArena arena;
    private final long base;
    private final MemorySegment stacks = Arena.global().allocate(HEADERS_BYTES + SMALL_MAX / STEP * (long) ARRAY_BYTES, Long.BYTES);
    private boolean wasFull;

    Heap(RemoteArena arena) {
        this.arena = arena;
        base = arena.pointer(STEP) - STEP;
        long array = stacks.address() + HEADERS_BYTES;
        for (int size = STEP; size <= SMALL_MAX; size += STEP, array += ARRAY_BYTES) {
            stacks.set(JAVA_LONG, header(size) + TOP, array);
            stacks.set(JAVA_LONG, header(size) + BOTTOM, array);
            stacks.set(JAVA_LONG, header(size) + LIMIT, array + (long) (STACKED_BYTES / size) * Long.BYTES);
        }
    }

    /// The allocator's user data.
    long stacks() {
        return stacks.address();
    }

    /// Whether a request has been refused for lack of memory.
    boolean wasFull() {
        return wasFull;
    }

    /// Does what `lua_Alloc` promises, and returns 0 if there is no room.
    long reallocate(long pointer, long oldSize, long newSize) {
        try {
            return reallocateOrThrow(pointer, oldSize, newSize);
        } catch (CapacityException _) {
            // Lua collects its garbage and asks again. What that frees must not stay on the stacks.
            for (int size = STEP; size <= SMALL_MAX; size += STEP) {
                drain(size, get(size, BOTTOM));
            }
        }
        try {
            return arena.pointer(arena.realloc(arena.address(pointer), newSize));
        } catch (CapacityException _) {
            wasFull = true;
            return 0;
        }
    }

    private long reallocateOrThrow(long pointer, long oldSize, long newSize) {
        if (pointer != 0 && isSmall(oldSize) && get(oldSize, TOP) == get(oldSize, LIMIT)) {
            drain(oldSize, middle(oldSize));
        }
        if (newSize == 0) {
            arena.free(arena.address(pointer));
            return 0;
        }
        if (isSmall(newSize) && get(newSize, TOP) == get(newSize, BOTTOM)) {
            fill(newSize);
        }
        return arena.pointer(arena.realloc(arena.address(pointer), newSize));
    }

    private static boolean isSmall(long size) {
        return size > 0 && size <= SMALL_MAX;
    }

    private static long header(long size) {
        return (size + STEP - 1) / STEP * HEADER_BYTES;
    }

    private long get(long size, int field) {
        return stacks.get(JAVA_LONG, header(size) + field);
    }

    private long middle(long size) {
        return (get(size, BOTTOM) + get(size, LIMIT)) / 2 & -Long.BYTES;
    }

    /// Lua pops the blocks in the order of their addresses, which read-ahead can follow later.
    private void fill(long size) {
        long bottom = get(size, BOTTOM) - stacks.address();
        long top = middle(size) - stacks.address();
        long slot = top;
        try {
            for (; slot > bottom; slot -= Long.BYTES) {
                stacks.set(JAVA_LONG, slot - Long.BYTES, base + arena.malloc(size));
            }
        } finally {
            MemorySegment.copy(stacks, slot, stacks, bottom, top - slot);
            stacks.set(JAVA_LONG, header(size) + TOP, stacks.address() + bottom + top - slot);
        }
    }

    private void drain(long size, long newTop) {
        long top = get(size, TOP);
        for (long slot = newTop; slot < top; slot += Long.BYTES) {
            arena.free(stacks.get(JAVA_LONG, slot - stacks.address()) - base);
        }
        stacks.set(JAVA_LONG, header(size) + TOP, newTop);
    }
}
