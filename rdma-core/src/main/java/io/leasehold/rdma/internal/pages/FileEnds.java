package io.leasehold.rdma.internal.pages;

import io.leasehold.rdma.internal.CLibrary;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.function.IntConsumer;

/// Tells when the last process has let go of a file in memory, by descriptor or by mapping. Only then are its pages free. Not thread-safe.
public final class FileEnds implements AutoCloseable {
    private static final int IN_NONBLOCK_CLOEXEC = 0x800 | 0x80000;
    private static final int IN_DELETE_SELF = 0x400;
    private static final int IN_IGNORED = 0x8000;
    private static final int EVENT_BYTES = 16;
    private static final int EVENTS = 256;

    private final int descriptor;

    public FileEnds() throws IOException {
        descriptor = CLibrary.checked("inotify_init1", "the ends of files", IN_NONBLOCK_CLOEXEC, 0, 0);
    }

    /// Returns the number by which [#take] names the file.
    public int watch(SealedPages file) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            return CLibrary.checked("inotify_add_watch", "pages", descriptor,
                    arena.allocateFrom("/proc/self/fd/" + file.descriptor()).address(), IN_DELETE_SELF);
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
