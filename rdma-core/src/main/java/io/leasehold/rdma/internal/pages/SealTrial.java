package io.leasehold.rdma.internal.pages;

import io.leasehold.rdma.internal.CLibrary;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// Tries to change [SealedPages] as a reader could. That a system accepts a seal proves nothing: gVisor accepts `F_SEAL_FUTURE_WRITE`, and
/// then allows writes.
public final class SealTrial {
    private static final int BYTES = SystemPages.PAGE_BYTES;
    private static final int O_RDWR_CLOEXEC = 2 | 0x80000;
    private static final int O_TRUNC = 0x200;
    private static final int FALLOC_FL_KEEP_SIZE = 1;
    private static final int FALLOC_FL_PUNCH_HOLE = 2;
    private static final int MADV_REMOVE = 9;

    private enum Change { WRITE, PWRITE, MMAP, MPROTECT, SHRINKING, GROWING, ALLOCATING, HOLE_PUNCHING, MADV_REMOVE, O_TRUNC }

    private SealTrial() {
    }

    /// Returns the names of the changes that this system allows in spite of the seals.
    ///
    /// @throws IOException if it could not try them all
    public static List<String> breaches() throws IOException {
        return breaches(SealedPages.SEALS);
    }

    static List<String> breaches(int seals) throws IOException {
        List<String> breaches = new ArrayList<>();
        for (Change change : Change.values()) {
            // Each gets a file of its own, so that none fails because of another's effect.
            SealedPages file = SealedPages.create(BYTES, seals);
            try (Arena arena = Arena.ofConfined()) {
                if (isAllowed(change, file.descriptor(), arena) || isAllowedAfterReopening(change, file, arena)) {
                    breaches.add(change.name().toLowerCase(Locale.ROOT).replace('_', '-'));
                }
            } finally {
                file.discard();
            }
        }
        return breaches;
    }

    private static long pathOf(int descriptor, Arena arena) {
        return arena.allocateFrom("/proc/self/fd/" + descriptor).address();
    }

    private static boolean isAllowedAfterReopening(Change change, SealedPages file, Arena arena) throws IOException {
        int reopened = CLibrary.checked("open", "a file in /proc/self/fd", pathOf(file.descriptor(), arena), O_RDWR_CLOEXEC, 0);
        try {
            return isAllowed(change, reopened, arena);
        } finally {
            CLibrary.close(reopened);
        }
    }

    private static boolean isAllowed(Change change, int descriptor, Arena arena) throws IOException {
        // This mapping also shows that the system has not run out of them, which would make a writable one fail too.
        MemorySegment readable = SystemPages.map(0, BYTES, SystemPages.PROT_READ, SystemPages.MAP_SHARED, descriptor);
        try {
            return switch (change) {
                case WRITE -> succeeds("write", descriptor, arena.allocate(1).address(), 1);
                case PWRITE -> succeeds("pwrite", descriptor, arena.allocate(1).address(), 1, 0);
                case MMAP -> mapsWritable(descriptor);
                case MPROTECT -> succeeds("mprotect", readable.address(), BYTES, SystemPages.PROT_READ_WRITE);
                case SHRINKING -> succeeds("ftruncate", descriptor, 0);
                case GROWING -> succeeds("ftruncate", descriptor, 2 * BYTES);
                case ALLOCATING -> succeeds("fallocate", descriptor, 0, BYTES, BYTES);
                case HOLE_PUNCHING -> succeeds("fallocate", descriptor, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, BYTES);
                case MADV_REMOVE -> succeeds("madvise", readable.address(), BYTES, MADV_REMOVE);
                case O_TRUNC -> opensTruncating(pathOf(descriptor, arena));
            };
        } finally {
            SystemPages.unmap(readable);
        }
    }

    private static boolean succeeds(String function, long... arguments) {
        return (int) CLibrary.callByName(function, arguments) >= 0;
    }

    private static boolean mapsWritable(int descriptor) {
        try {
            SystemPages.unmap(SystemPages.mapForWriting(descriptor, BYTES));
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static boolean opensTruncating(long path) {
        int opened = (int) CLibrary.callByName("open", path, O_RDWR_CLOEXEC | O_TRUNC);
        if (opened >= 0) {
            CLibrary.close(opened);
        }
        return opened >= 0;
    }
}
