package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.internal.shared.Threads;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;

/// The memory of the process as a NIC sees it: addresses without owners. Every caller has checked a key first.
///
/// What a user registered may end at any moment, when its arena is closed. So it is touched through a [space][#spaceOf] of the same
/// scope: whoever closes the arena stops those who are at it before the memory is given back, and they are told. Everything else is
/// touched through [#ALL].
///
/// Copies move each aligned 8-byte word in one piece. Fences make a copy that was finished before a request visible to whoever
/// sees that request's effect.
public final class NativeMemory {
    static final int CACHE_LINE_BYTES = 64;
    /// All of it. A constant, so that the compiler folds its bounds and its (everlasting) scope away.
    static final MemorySegment ALL = all();
    /// Some thread that is none of the user's; it never runs, and must not keep the class loader of the first user.
    private static final Thread STRANGER = Threads.daemon("leasehold-stranger").inheritInheritableThreadLocals(false).unstarted(() -> { });
    private static final VarHandle WORD = ValueLayout.JAVA_LONG.varHandle();
    private static final VarHandle HALF_WORD = ValueLayout.JAVA_INT.varHandle();
    private static final int WORD_BYTES = Long.BYTES;
    private static final int IN_WORD = WORD_BYTES - 1;
    private static final int TEAR_YIELDS_MAX = 8;

    private NativeMemory() {
    }

    // Access by bare address is the purpose: the rights are those of regions and windows, not of Java's segments, whose scopes
    // may be confined to a thread that is none of the NIC's.
    @SuppressWarnings("restricted")
    private static MemorySegment all() {
        return MemorySegment.NULL.reinterpret(Long.MAX_VALUE);
    }

    /// Gives a space the scope of a user's memory.
    private record ScopeOf(MemorySegment.Scope scope) implements Arena {
        @Override
        public MemorySegment allocate(long byteSize, long byteAlignment) {
            throw new UnsupportedOperationException("it lends its scope only");
        }

        @Override
        public void close() {
            throw new UnsupportedOperationException("it lends its scope only");
        }
    }

    /// All addresses, for as long as `memory` lives. Memory of a confined arena, which the threads of a NIC could not touch so, has to
    /// outlive its region.
    @SuppressWarnings("restricted")
    static MemorySegment spaceOf(MemorySegment memory) {
        return memory.isAccessibleBy(STRANGER) ? MemorySegment.NULL.reinterpret(Long.MAX_VALUE, new ScopeOf(memory.scope()), null) : ALL;
    }

    /// Answers `false`, for the arena was closed under the caller, whom the JVM has also interrupted to stop it.
    static boolean wasStopped() {
        Thread.interrupted();
        return false;
    }

    /// Loads the word that the byte at `address` is in; 0 if the space has ended.
    static long touch(MemorySegment space, long address) {
        try {
            return (long) WORD.getOpaque(space, address & -WORD_BYTES);
        } catch (IllegalStateException _) {
            wasStopped();
            return 0;
        }
    }

    /// Copies from one space into another, without tearing words that are aligned at the destination.
    ///
    /// @return whether both lived that long; if not, any part of it may have been copied
    static boolean write(MemorySegment from, long source, MemorySegment to, long destination, int length) {
        VarHandle.releaseFence();
        try {
            copy(from, source, to, destination, length, destination);
        } catch (IllegalStateException e) {
            return wasStopped();
        }
        VarHandle.releaseFence();
        return true;
    }

    /// Copies, without tearing words that are aligned at the source.
    static void read(long source, long destination, int length) {
        read(ALL, source, ALL, destination, length);
    }

    /// Copies from one space into another, without tearing words that are aligned at the source.
    ///
    /// @return whether both lived that long; if not, any part of it may have been copied
    static boolean read(MemorySegment from, long source, MemorySegment to, long destination, int length) {
        VarHandle.acquireFence();
        try {
            copy(from, source, to, destination, length, source);
        } catch (IllegalStateException e) {
            return wasStopped();
        }
        VarHandle.acquireFence();
        return true;
    }

    private static void copy(MemorySegment from, long source, MemorySegment to, long destination, int length, long aligned) {
        if (length == WORD_BYTES && ((source | destination) & IN_WORD) == 0) {
            to.set(ValueLayout.JAVA_LONG, destination, from.get(ValueLayout.JAVA_LONG, source));
            return;
        }
        int head = Math.min(length, (int) -aligned & IN_WORD);
        if (head != 0) {
            copyHead(from, source, to, destination, head, aligned);
        }
        long first = source + head;
        long target = destination + head;
        int words = length - head & ~IN_WORD;
        if (((first | target) & IN_WORD) == 0) {
            // Both aligned and a whole number of words: the JVM copies no unit smaller than a word.
            MemorySegment.copy(from, first, to, target, words);
        } else {
            for (int at = 0; at < words; at += WORD_BYTES) {
                to.set(ValueLayout.JAVA_LONG_UNALIGNED, target + at, from.get(ValueLayout.JAVA_LONG_UNALIGNED, first + at));
            }
        }
        int rest = length - head & IN_WORD;
        if (rest != 0) {
            copyTail(from, first + words, to, target + words, rest);
        }
    }

    /// From an unaligned start, the smallest units first, so that each unit lies aligned.
    private static void copyHead(MemorySegment from, long source, MemorySegment to, long destination, int length, long aligned) {
        int at = 0;
        for (int unit = 1; unit < WORD_BYTES; unit <<= 1) {
            if ((aligned + at & unit) != 0 && at + unit <= length) {
                copyUnit(from, source + at, to, destination + at, unit);
                at += unit;
            }
        }
        // A range that ends inside the word leaves a rest that is aligned at a smaller unit.
        for (; at < length; at++) {
            copyUnit(from, source + at, to, destination + at, 1);
        }
    }

    private static void copyTail(MemorySegment from, long source, MemorySegment to, long destination, int length) {
        int at = 0;
        for (int unit = WORD_BYTES / 2; unit > 0; unit >>= 1) {
            if ((length & unit) != 0) {
                copyUnit(from, source + at, to, destination + at, unit);
                at += unit;
            }
        }
    }

    private static void copyUnit(MemorySegment from, long source, MemorySegment to, long destination, int unit) {
        switch (unit) {
            case 1 -> to.set(ValueLayout.JAVA_BYTE, destination, from.get(ValueLayout.JAVA_BYTE, source));
            case 2 -> to.set(ValueLayout.JAVA_SHORT_UNALIGNED, destination, from.get(ValueLayout.JAVA_SHORT_UNALIGNED, source));
            default -> to.set(ValueLayout.JAVA_INT_UNALIGNED, destination, from.get(ValueLayout.JAVA_INT_UNALIGNED, source));
        }
    }

    /// Copies in 8-byte words in the order of a random odd stride, yielding to other threads now and then: what hardware may do.
    static void tear(MemorySegment from, long source, MemorySegment to, long destination, int length, long aligned, long random,
            Runnable letOthersIn) {
        int head = Math.min(length, (int) -aligned & IN_WORD);
        copyHead(from, source, to, destination, head, aligned);
        int words = (length - head) / WORD_BYTES;
        if (words > 0) {
            int start = (int) Long.remainderUnsigned(random, words);
            int stride = coprime((int) (random >>> 33) | 1, words);
            int yieldMask = (int) (random >>> 28) & 3;
            // On a busy machine each yield costs a time slice, and thousands of them would outlast the requester's timeout.
            int spacing = Math.max(8, Math.ceilDiv(words, TEAR_YIELDS_MAX));
            for (int i = 0; i < words; i++) {
                int at = head + (int) ((start + (long) i * stride) % words) * WORD_BYTES;
                to.set(ValueLayout.JAVA_LONG_UNALIGNED, destination + at, from.get(ValueLayout.JAVA_LONG_UNALIGNED, source + at));
                VarHandle.fullFence();
                if (i % spacing == yieldMask) {
                    letOthersIn.run();
                }
            }
        }
        int done = head + words * WORD_BYTES;
        copyTail(from, source + done, to, destination + done, length - done);
        VarHandle.fullFence();
    }

    /// The next number from `candidate` up that has no factor in common with `n`, so that its multiples visit all of `n`.
    private static int coprime(int candidate, int n) {
        for (int c = Math.floorMod(candidate, n); ; c++) {
            int a = c;
            int b = n;
            while (b != 0) {
                int rest = a % b;
                a = b;
                b = rest;
            }
            if (a == 1) {
                return c;
            }
        }
    }

    /// Replaces the aligned word if it is `expected`; answers what it was.
    ///
    /// @throws IllegalStateException if the space has ended; [#wasStopped] must follow
    static long compareAndSwap(MemorySegment space, long address, long expected, long desired) {
        return (long) WORD.compareAndExchange(space, address, expected, desired);
    }

    /// Adds to the aligned word; answers what it was.
    ///
    /// @throws IllegalStateException if the space has ended; [#wasStopped] must follow
    static long fetchAndAdd(MemorySegment space, long address, long addend) {
        return (long) WORD.getAndAdd(space, address, addend);
    }

    /// Stores the answer of an atomic at an address of any alignment of a space.
    ///
    /// @return whether it lived that long
    static boolean putLong(MemorySegment space, long address, long value) {
        try {
            space.set(ValueLayout.JAVA_LONG_UNALIGNED, address, value);
            return true;
        } catch (IllegalStateException e) {
            return wasStopped();
        }
    }

    /// Stores at an address of any alignment.
    public static void putLong(long address, long value) {
        ALL.set(ValueLayout.JAVA_LONG_UNALIGNED, address, value);
    }

    /// Loads from an address of any alignment.
    public static long getLong(long address) {
        return ALL.get(ValueLayout.JAVA_LONG_UNALIGNED, address);
    }

    /// Loads from an aligned address, before whatever comes after.
    static long getLongAcquire(long address) {
        return (long) WORD.getAcquire(ALL, address);
    }

    /// Loads from an aligned address, exactly once.
    static long getLongOnce(long address) {
        return (long) WORD.getOpaque(ALL, address);
    }

    /// Stores to an aligned address, after whatever came before.
    static void putLongRelease(long address, long value) {
        WORD.setRelease(ALL, address, value);
    }

    /// Loads from an aligned address that others write to.
    static int getInt(long address) {
        return (int) HALF_WORD.getOpaque(ALL, address);
    }

    /// Stores to an aligned address that others read.
    static void putInt(long address, int value) {
        HALF_WORD.setOpaque(ALL, address, value);
    }

    /// Copies words from an address of any alignment.
    static void copyOut(long source, long[] destination, int words) {
        MemorySegment.copy(ALL, ValueLayout.JAVA_LONG_UNALIGNED, source, destination, 0, words);
    }

    /// Copies from a segment of any kind.
    public static void copyIn(MemorySegment source, long offset, long destination, int length) {
        MemorySegment.copy(source, offset, ALL, destination, length);
    }
}
