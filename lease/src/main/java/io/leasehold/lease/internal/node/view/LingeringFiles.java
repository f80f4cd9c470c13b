package io.leasehold.lease.internal.node.view;

import io.leasehold.rdma.internal.pages.FileEnds;
import io.leasehold.rdma.internal.pages.SealedPages;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Accounts for the files that the node has given up while a reader still has them. The seals keep even the node from freeing their pages.
/// Only the control thread uses it.
///
/// A correct reader unmaps a file within a second. The files that a paused or hostile reader keeps may fill the spare memory of the node's
/// container. Beyond that, the node reuses a freed range only after all readers have let go of its file.
final class LingeringFiles {
    private static final System.Logger LOG = System.getLogger(LingeringFiles.class.getName());

    private final LongSupplier spareBytes;
    private final Map<Integer, File> files = new HashMap<>();
    private @Nullable FileEnds ends;
    /// Of the files whose ranges are in use.
    private long excessBytes;

    /// @param onEnd `null` unless the range waits for the file
    private record File(long bytes, @Nullable Runnable onEnd) {
    }

    LingeringFiles(LongSupplier spareBytes) {
        this.spareBytes = spareBytes;
    }

    /// Returns the number of a new file.
    int watch(SealedPages file) throws IOException {
        ends = ends != null ? ends : new FileEnds();
        return ends.watch(file);
    }

    /// Notes a file whose range has got other pages, and stays in use.
    void add(int number, long bytes) {
        files.put(number, new File(bytes, null));
        excessBytes += bytes;
    }

    /// Notes the file of a freed range, and runs `recycle` as soon as the node has room for both.
    void addFreed(int number, long bytes, Runnable recycle) {
        if (excessBytes + bytes <= spareBytes.getAsLong()) {
            add(number, bytes);
            recycle.run();
        } else {
            LOG.log(System.Logger.Level.DEBUG, "{0} freed bytes wait for readers to unmap them", bytes);
            files.put(number, new File(bytes, recycle));
        }
    }

    void poll() {
        if (ends != null) {
            ends.take(number -> {
                File file = files.remove(number);
                if (file != null && file.onEnd != null) {
                    file.onEnd.run();
                } else if (file != null) {
                    excessBytes -= file.bytes;
                }
            });
        }
    }

    boolean isEmpty() {
        return files.isEmpty();
    }

    int count() {
        return files.size();
    }

    /// Whether the node takes more memory than its container has to spare.
    boolean isExcessive() {
        return excessBytes > 0 && excessBytes > spareBytes.getAsLong();
    }

    void close() {
        if (ends != null) {
            ends.close();
            ends = null;
        }
    }
}
