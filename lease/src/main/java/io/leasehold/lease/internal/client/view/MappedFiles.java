package io.leasehold.lease.internal.client.view;

import com.google.common.collect.Sets;
import io.leasehold.lease.internal.protocol.ControlMessage.Viewed;
import io.leasehold.lease.internal.protocol.ViewFiles;
import io.leasehold.lease.internal.resident.HeapView;
import io.leasehold.lease.internal.resident.Reuses;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.internal.pages.DescriptorSocket;
import io.leasehold.rdma.internal.pages.SystemPages;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The files of one heap that a client has mapped. It keeps no descriptor. Not thread-safe.
final class MappedFiles {
    /// The process needs the rest of the 65,530 mappings that Linux allows by default. A blanked one counts until it is collected.
    private static final int MAPPINGS_MAX = 16_384;
    private static final AtomicInteger MAPPINGS = new AtomicInteger();

    private final Map<Long, Mapping> spaces = new HashMap<>();
    private @Nullable MemorySegment reuses;
    /// The node's clock is at most so far ahead of this process's. They tick alike, but a time namespace shifts them.
    private long leadNanos = Long.MAX_VALUE;

    private record Mapping(MemorySegment pages, HeapView.Space space) {
    }

    /// Takes the files of a response, and lets go of all others. An earlier view is of no more use afterwards.
    ///
    /// @param askedNanos when the request left, which was before the node read its clock
    /// @return `null` if the root is not among them yet
    HeapView.@Nullable Parts take(DescriptorSocket socket, Viewed response, long askedNanos) throws IOException {
        MemorySegment page = null;
        Set<Long> listed = new HashSet<>();
        for (int count = 0; count < response.files();) {
            List<ViewFiles.Entry> files = ViewFiles.receive(socket);
            count += files.size();
            try {
                for (ViewFiles.Entry file : files) {
                    if (page == null) {
                        page = map(file.descriptor(), Reuses.BYTES);
                    } else if (listed.add(file.serial()) && !spaces.containsKey(file.serial())) {
                        MemorySegment pages = map(file.descriptor(), file.bytes());
                        spaces.put(file.serial(), new Mapping(pages,
                                new HeapView.Space(file.address(), pages.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN))));
                    }
                }
            } finally {
                files.forEach(file -> SystemPages.close(file.descriptor()));
            }
        }
        keepOnly(listed, page);
        leadNanos = Math.min(leadNanos, response.nodeNanos() - askedNanos);
        long lead = leadNanos;
        return page == null || spaces.isEmpty() ? null : new HeapView.Parts(spaces.values().stream().map(Mapping::space).toList(),
                new Reuses(page.asByteBuffer()), response.layout(), () -> SystemClock.NANOS.getAsLong() + lead);
    }

    private static MemorySegment map(int descriptor, long bytes) throws IOException {
        if (MAPPINGS.get() >= MAPPINGS_MAX || bytes < 1 || bytes > ViewFiles.FILE_BYTES_MAX) {
            throw new IOException("this process has " + MAPPINGS.get() + " mappings of nodes, and takes none of " + bytes + " bytes");
        }
        MemorySegment pages = SystemPages.mapForReading(descriptor, bytes, MAPPINGS::decrementAndGet);
        MAPPINGS.incrementAndGet();
        return pages;
    }

    private void keepOnly(Set<Long> serials, @Nullable MemorySegment page) {
        // This comes first, so that a thread which meets the zeros of another mapping does not believe them.
        if (reuses != null) {
            SystemPages.blank(reuses);
        }
        reuses = page;
        for (Long serial : List.copyOf(Sets.difference(spaces.keySet(), serials))) {
            SystemPages.blank(Objects.requireNonNull(spaces.remove(serial)).pages);
        }
    }

    /// Lets go of all files.
    void clear() {
        keepOnly(Set.of(), null);
    }
}
