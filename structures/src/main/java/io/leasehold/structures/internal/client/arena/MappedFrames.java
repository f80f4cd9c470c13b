package io.leasehold.structures.internal.client.arena;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.leasehold.structures.internal.client.arena.Libc.Call;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.ref.Reference;
import java.util.Set;

/// Frames that lie at their pages' own places in a mapping of the whole address space, so that native code can use pointers. A
/// userfaultfd reports accesses to absent pages and writes to clean ones. The constants are those of `linux/userfaultfd.h`.
///
/// No segment covers the mapping: Java code reaches even a resident page only through `memcpy`.
public final class MappedFrames implements Frames {
    static final int O_CLOEXEC = 0x80000;
    private static final int O_NONBLOCK = 0x800;
    private static final int UFFD_USER_MODE_ONLY = 1;
    private static final long UFFD_API = 0xaa;
    private static final long FEATURE_PAGEFAULT_FLAG_WP = 1;
    private static final long UFFDIO_API = 0xc018_aa3fL;
    private static final long UFFDIO_REGISTER = 0xc020_aa00L;
    private static final long UFFDIO_COPY = 0xc028_aa03L;
    private static final long UFFDIO_WRITEPROTECT = 0xc018_aa06L;
    private static final long REGISTER_MISSING_AND_WP = 3;
    private static final long COPY_MODE_WP = 2;
    private static final long WRITEPROTECT_MODE_WP = 1;
    private static final int COPIED_BYTES_INDEX = 4;
    private static final int PROT_READ_WRITE = 3;
    private static final int MAP_PRIVATE_ANONYMOUS_NORESERVE = 0x4022;
    private static final int MADV_DONTNEED = 4;
    private static final int MADV_DONTFORK = 10;
    private static final int MADV_NOHUGEPAGE = 15;

    private final Libc libc = new Libc();
    private final MemorySegment request = Arena.ofAuto().allocate(JAVA_LONG, 5);
    private final MemorySegment bounce = Arena.ofAuto().allocate(Pages.BYTES, Long.BYTES);
    private long descriptor = -1;
    private long base;

    private MappedFrames() {
    }

    /// Reserves the address space, which takes no memory yet.
    ///
    /// @throws UnsupportedOperationException if the platform, the kernel or a seccomp filter does not allow it
    public static MappedFrames open() {
        String platform = System.getProperty("os.name") + " " + System.getProperty("os.arch");
        if (!Set.of("Linux amd64", "Linux aarch64").contains(platform)) {
            throw new UnsupportedOperationException("native pointers need Linux on x86-64 or AArch64, and this is " + platform);
        }
        MappedFrames frames = new MappedFrames();
        try {
            frames.map();
            return frames;
        } catch (IllegalStateException e) {
            frames.close();
            // AArch64 got write protection long after x86-64.
            String kernel = platform.endsWith("aarch64") ? "6.10 on AArch64" : "5.11";
            throw new UnsupportedOperationException("native pointers need userfaultfd with write protection (Linux " + kernel
                    + ", pages of 4 KiB), which a container's seccomp profile may forbid: " + e.getMessage(), e);
        }
    }

    private void map() {
        descriptor = Libc.require(libc.call(Call.USERFAULTFD, O_CLOEXEC | O_NONBLOCK | UFFD_USER_MODE_ONLY, 0, 0), "userfaultfd");
        Libc.require(control(UFFDIO_API, UFFD_API, FEATURE_PAGEFAULT_FLAG_WP, 0, 0), "UFFDIO_API");
        base = Libc.require(libc.call(Call.MMAP, 0, Pages.SPACE_BYTES, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS_NORESERVE, -1), "mmap");
        // A forked child has no fault handler, and would read zeros.
        Libc.require(libc.call(Call.MADVISE, base, Pages.SPACE_BYTES, MADV_DONTFORK), "MADV_DONTFORK");
        // This fails only if the kernel has no transparent huge pages.
        libc.call(Call.MADVISE, base, Pages.SPACE_BYTES, MADV_NOHUGEPAGE);
        Libc.require(control(UFFDIO_REGISTER, base, Pages.SPACE_BYTES, REGISTER_MISSING_AND_WP, 0), "UFFDIO_REGISTER");
        // The kernel refuses this address if its pages are larger.
        evict(1, 1);
    }

    private long control(long command, long first, long second, long third, long fourth) {
        request.setAtIndex(JAVA_LONG, 0, first);
        request.setAtIndex(JAVA_LONG, 1, second);
        request.setAtIndex(JAVA_LONG, 2, third);
        request.setAtIndex(JAVA_LONG, 3, fourth);
        return libc.call(Call.IOCTL, descriptor, command, request.address());
    }

    /// The pointer to address 0.
    public long base() {
        return base;
    }

    long descriptor() {
        return descriptor;
    }

    @Override
    public void install(int firstPage, int[] frames, MemorySegment data, boolean isWritable) {
        long to = base + Pages.bytes(firstPage);
        long done = 0;
        long result;
        try {
            do {
                result = control(UFFDIO_COPY, to + done, data.address() + done, data.byteSize() - done, isWritable ? 0 : COPY_MODE_WP);
                done += Math.max(0, request.getAtIndex(JAVA_LONG, COPIED_BYTES_INDEX));
            } while (result == -Libc.EAGAIN);
        } finally {
            Reference.reachabilityFence(data);
        }
        Libc.require(result, "UFFDIO_COPY");
    }

    @Override
    public void setWritable(int firstPage, int count, boolean isWritable) {
        long mode = isWritable ? 0 : WRITEPROTECT_MODE_WP;
        Libc.require(control(UFFDIO_WRITEPROTECT, base + Pages.bytes(firstPage), Pages.bytes(count), mode, 0), "UFFDIO_WRITEPROTECT");
    }

    @Override
    public void evict(int firstPage, int count) {
        Libc.require(libc.call(Call.MADVISE, base + Pages.bytes(firstPage), Pages.bytes(count), MADV_DONTNEED), "MADV_DONTNEED");
    }

    @Override
    public void read(int frame, long address, MemorySegment into, long at, int lengthBytes) {
        Libc.copy(bounce.address(), base + address, lengthBytes);
        MemorySegment.copy(bounce, 0, into, at, lengthBytes);
    }

    @Override
    public void write(int frame, long address, MemorySegment from, long at, int lengthBytes) {
        MemorySegment.copy(from, at, bounce, 0, lengthBytes);
        Libc.copy(base + address, bounce.address(), lengthBytes);
    }

    @Override
    public void close() {
        // In the other order, a thread that still has a pointer would read zeros in between.
        if (base != 0) {
            libc.call(Call.MUNMAP, base, Pages.SPACE_BYTES, 0);
        }
        if (descriptor >= 0) {
            libc.call(Call.CLOSE, descriptor, 0, 0);
        }
    }
}
