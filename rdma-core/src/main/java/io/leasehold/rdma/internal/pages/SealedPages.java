package io.leasehold.rdma.internal.pages;

import io.leasehold.rdma.internal.CLibrary;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// A file in memory that only its maker's first mapping can write. Whoever gets the descriptor can read it, and do nothing else: the
/// seals hold against every user, root included, on a system that passes the [SealTrial].
///
/// @param pages that mapping, which the maker has to move or unmap
public record SealedPages(int descriptor, MemorySegment pages) {
    private static final int MFD_CLOEXEC_ALLOW_SEALING = 3;
    private static final int F_ADD_SEALS = 1033;
    /// `F_SEAL_SEAL`, `F_SEAL_SHRINK`, `F_SEAL_GROW` and `F_SEAL_FUTURE_WRITE`, which Linux has since 5.1.
    static final int SEALS = 0x1 | 0x2 | 0x4 | 0x10;

    /// Makes a zeroed file, all of whose pages are there.
    public static SealedPages create(long bytes) throws IOException {
        return create(bytes, SEALS);
    }

    static SealedPages create(long bytes, int seals) throws IOException {
        int descriptor;
        try (Arena arena = Arena.ofConfined()) {
            descriptor = CLibrary.checked("memfd_create", "pages", arena.allocateFrom("leasehold-pages").address(),
                    MFD_CLOEXEC_ALLOW_SEALING, 0);
        }
        MemorySegment pages = null;
        try {
            if ((int) CLibrary.callByName("posix_fallocate", descriptor, 0, bytes) != 0) {
                throw new IOException("the system has no memory for a file of " + bytes + " bytes");
            }
            pages = SystemPages.mapForWriting(descriptor, bytes);
            seal(descriptor, seals);
            return new SealedPages(descriptor, pages);
        } catch (IOException e) {
            if (pages != null) {
                SystemPages.unmap(pages);
            }
            CLibrary.close(descriptor);
            throw e;
        }
    }

    private static void seal(int descriptor, int seals) throws IOException {
        CLibrary.checked("fcntl", "pages", descriptor, F_ADD_SEALS, seals);
    }

    /// Closes the descriptor, and unmaps pages that have not moved.
    public void discard() {
        SystemPages.unmap(pages);
        CLibrary.close(descriptor);
    }
}
