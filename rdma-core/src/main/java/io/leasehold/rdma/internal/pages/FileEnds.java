package io.leasehold.rdma.internal.pages;

import io.leasehold.rdma.internal.CLibrary;
import io.leasehold.rdma.internal.ErrnoException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;

/// Tells when the last process has let go of a file in memory, by descriptor or by mapping. Only then are its pages free. Not thread-safe.
public final class FileEnds implements AutoCloseable {
    private static final int IN_NONBLOCK_CLOEXEC = 0x800 | 0x80000;
    private static final int IN_DELETE_SELF = 0x400;
    private static final int IN_IGNORED = 0x8000;
    private static final int EVENT_BYTES = 16;
    private static final int EVENTS = 256;
    private static final int EMFILE = 24;
    private static final int ENOSPC = 28;
    /// A child process that is being started has this one's descriptors for a moment, and so can delay the end of a file.
    private static final int TRIALS_MAX = 3;

    private final int descriptor;

    /// @throws IOException also if the system does not report the end of a file that was made to try that
    public FileEnds() throws IOException {
        try {
            descriptor = CLibrary.checked("inotify_init1", "the ends of files", IN_NONBLOCK_CLOEXEC, 0, 0);
        } catch (ErrnoException e) {
            throw explain(e, EMFILE, "this user has no inotify instance left; raise fs.inotify.max_user_instances");
        }
        try {
            requireReports();
        } catch (IOException e) {
            CLibrary.close(descriptor);
            throw e;
        }
    }

    /// The error numbers of inotify's limits have other meanings elsewhere, and mislead.
    private static IOException explain(ErrnoException failure, int errnoOfLimit, String remedy) {
        return failure.errno() == errnoOfLimit ? new IOException(remedy + " with sysctl on the host", failure) : failure;
    }

    private void requireReports() throws IOException {
        List<Integer> ended = new ArrayList<>();
        for (int i = 0; i < TRIALS_MAX && ended.isEmpty(); i++) {
            SealedPages file = SealedPages.create(SystemPages.PAGE_BYTES);
            try {
                int _ = watch(file);
            } finally {
                file.discard();
            }
            take(ended::add);
        }
        if (ended.isEmpty()) {
            throw new IOException("this system's inotify does not report when readers have let go of a file");
        }
    }

    /// Returns the number by which [#take] names the file.
    public int watch(SealedPages file) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            return CLibrary.checked("inotify_add_watch", "pages", descriptor,
                    arena.allocateFrom("/proc/self/fd/" + file.descriptor()).address(), IN_DELETE_SELF);
        } catch (ErrnoException e) {
            throw explain(e, ENOSPC, "this user has no inotify watch left; raise fs.inotify.max_user_watches");
        }
    }

    /// Passes on the files that have ended since the last call. It does not block.
    public void take(IntConsumer ended) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment events = arena.allocate((long) EVENTS * EVENT_BYTES, Integer.BYTES);
            for (long length; (length = CLibrary.callByName("read", descriptor, events.address(), events.byteSize())) > 0;) {
                // Events of a file itself have no name.
                for (long at = 0; at < length; at += EVENT_BYTES) {
                    if ((events.get(ValueLayout.JAVA_INT, at + Integer.BYTES) & IN_IGNORED) != 0) {
                        ended.accept(events.get(ValueLayout.JAVA_INT, at));
                    }
                }
            }
        }
    }

    @Override
    public void close() {
        CLibrary.close(descriptor);
    }
}
