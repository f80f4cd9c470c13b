package io.leasehold.rdma.internal.pages;

import io.leasehold.rdma.internal.CLibrary;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.ref.Reference;
import java.util.Set;

/// Maps, moves and replaces whole pages.
public final class SystemPages {
    /// With larger pages a small structure would waste too much, so those systems share none.
    public static final int PAGE_BYTES = 4096;

    static final int PROT_READ = 1;
    static final int PROT_READ_WRITE = 3;
    static final int MAP_SHARED = 1;

    private static final int MAP_PRIVATE_ANONYMOUS = 0x22;
    private static final int MAP_FIXED = 0x10;
    private static final int MAP_POPULATE = 0x8000;
    private static final int MREMAP_MAYMOVE_FIXED = 3;
    private static final long MAP_FAILED = -1;
    private static final int SEEK_END = 2;
    private static final int F_GET_SEALS = 1034;
    private static final int F_SEAL_SHRINK = 2;

    private SystemPages() {
    }

    /// Whether this is Linux on x86-64 or AArch64. It links no native code.
    public static boolean isKnownSystem() {
        return System.getProperty("os.name").equals("Linux")
                && Set.of("amd64", "x86_64", "aarch64").contains(System.getProperty("os.arch"));
    }

    /// Whether a [known system][#isKnownSystem()] has pages of [#PAGE_BYTES].
    public static boolean hasUsualPages() {
        return (int) CLibrary.callByName("getpagesize") == PAGE_BYTES;
    }

    @SuppressWarnings("restricted")
    static MemorySegment map(long address, long bytes, int protection, int flags, int descriptor) throws IOException {
        long mapped = CLibrary.callByName("mmap", address, bytes, protection, flags, descriptor, 0);
        if (mapped == MAP_FAILED) {
            throw new IOException("the system has refused to map " + bytes + " bytes; see vm.max_map_count and the limits on memory");
        }
        return MemorySegment.ofAddress(mapped).reinterpret(bytes);
    }

    /// Returns zeroed pages of this process alone, which the caller has to [#move] or [#unmap].
    public static MemorySegment allocate(long bytes) throws IOException {
        return map(0, bytes, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS | MAP_POPULATE, -1);
    }

    static MemorySegment mapForWriting(int descriptor, long bytes) throws IOException {
        return map(0, bytes, PROT_READ_WRITE, MAP_SHARED | MAP_POPULATE, descriptor);
    }

    /// Maps a file for as long as the result is reachable, so no reader ever meets a hole. [#blank] lets go of the file earlier.
    ///
    /// A page enters this process only when it is read. Populating would make a whole map count as the reader's for the OOM killer.
    ///
    /// @param whenUnmapped runs on the thread of a cleaner
    /// @throws IOException also if the file is shorter, or could become so. A read behind its end would kill this process.
    @SuppressWarnings("restricted")
    public static MemorySegment mapForReading(int descriptor, long bytes, Runnable whenUnmapped) throws IOException {
        int seals = (int) CLibrary.callByName("fcntl", descriptor, F_GET_SEALS);
        if (seals < 0 || (seals & F_SEAL_SHRINK) == 0 || CLibrary.callByName("lseek", descriptor, 0, SEEK_END) < bytes) {
            throw new IOException("a file is not sealed at a length of " + bytes + " bytes");
        }
        return map(0, bytes, PROT_READ, MAP_SHARED, descriptor).reinterpret(Arena.ofAuto(), pages -> {
            unmap(pages);
            whenUnmapped.run();
        });
    }

    /// Puts zeros in place of a file that is [mapped for reading][#mapForReading]. If the system refuses, the file stays until the mapping
    /// is unreachable.
    public static void blank(MemorySegment pages) {
        try {
            long _ = CLibrary.callByName("mmap", pages.address(), pages.byteSize(), PROT_READ, MAP_PRIVATE_ANONYMOUS | MAP_FIXED, -1, 0);
        } finally {
            Reference.reachabilityFence(pages);
        }
    }

    /// Puts zeroed pages of this process alone in place of `pages`.
    public static void replace(MemorySegment pages) throws IOException {
        MemorySegment _ = map(pages.address(), pages.byteSize(), PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS | MAP_FIXED, -1);
    }

    /// Copies `target` to `fresh`, and puts those pages at its address. Other threads may read `target` meanwhile, but none may write it.
    ///
    /// @throws IOException if both are still where they were
    public static void move(MemorySegment fresh, MemorySegment target) throws IOException {
        fresh.copyFrom(target);
        long bytes = target.byteSize();
        if (CLibrary.callByName("mremap", fresh.address(), bytes, bytes, MREMAP_MAYMOVE_FIXED, target.address()) == MAP_FAILED) {
            throw new IOException("the system has refused to move " + bytes + " bytes; see vm.max_map_count");
        }
    }

    public static void unmap(MemorySegment pages) {
        long _ = CLibrary.callByName("munmap", pages.address(), pages.byteSize());
    }

    public static void close(int descriptor) {
        CLibrary.close(descriptor);
    }
}
