package io.leasehold.lease.internal.client.view;

import com.google.common.collect.Sets;
import io.leasehold.lease.internal.protocol.ControlMessage.Viewed;
import io.leasehold.lease.internal.protocol.ViewFiles;
import io.leasehold.lease.internal.resident.HeapView;
import io.leasehold.lease.internal.resident.Reuses;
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
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The files of one heap that a client has mapped. It keeps no descriptor. Not thread-safe.
final class MappedFiles {
    /// The process needs the rest of the 65,530 mappings that Linux allows by default.
    private static final int MAPPINGS_MAX = 16_384;
    private static final AtomicInteger MAPPINGS = new AtomicInteger();
    /// A blanked mapping stays until the collector finds it, which in the old generation may take for ever.
    private static final int BLANKED_MAX = 8192;
    private static final AtomicInteger BLANKED = new AtomicInteger();

    private final LongSupplier clock;
    private final Map<Long, Mapping> spaces = new HashMap<>();
    private @Nullable Mapping reuses;
    /// The node's clock is at most so far ahead of this process's. They tick alike, but a time namespace shifts them.
    private long leadNanos = Long.MAX_VALUE;

    private record Mapping(long serial, MemorySegment pages, HeapView.Space space, AtomicBoolean isBlank) {
        static Mapping of(ViewFiles.Entry file) throws IOException {
            if (MAPPINGS.get() >= MAPPINGS_MAX || file.bytes() < SystemPages.PAGE_BYTES || file.bytes() > ViewFiles.FILE_BYTES_MAX) {
                throw new IOException("this process has " + MAPPINGS.get() + " mappings, and takes none of " + file.bytes() + " bytes");
            }
            AtomicBoolean isBlank = new AtomicBoolean();
            MemorySegment pages = SystemPages.mapForReading(file.descriptor(), file.bytes(),
                    () -> (isBlank.get() ? BLANKED : MAPPINGS).decrementAndGet());
            MAPPINGS.incrementAndGet();
            return new Mapping(file.serial(), pages,
                    new HeapView.Space(file.address(), pages.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN)), isBlank);
        }

        void blank() {
            isBlank.set(true);
            MAPPINGS.decrementAndGet();
            BLANKED.incrementAndGet();
            SystemPages.blank(pages);
        }
    }

    MappedFiles(LongSupplier clock) {
        this.clock = clock;
    }

    /// Takes the files of a response, and lets go of all others.
    ///
    /// @param askedNanos when the request left, which was before the node read its clock
    /// @return `null` if no part of the heap is among them yet
    HeapView.@Nullable Parts take(DescriptorSocket socket, Viewed response, long askedNanos) throws IOException {
        requireRoom();
        Set<Long> listed = new HashSet<>();
        while (listed.size() < response.files()) {
            List<ViewFiles.Entry> files = ViewFiles.receive(socket);
            try {
                for (ViewFiles.Entry file : files) {
                    take(file, listed.isEmpty());
                    listed.add(file.serial());
                }
            } finally {
                files.forEach(file -> SystemPages.close(file.descriptor()));
            }
        }
        keepOnly(listed);
        if (reuses == null || spaces.isEmpty()) {
            return null;
        }
        leadNanos = Math.min(leadNanos, response.nodeNanos() - askedNanos);
        long lead = leadNanos;
        return new HeapView.Parts(spaces.values().stream().map(Mapping::space).toList(), new Reuses(reuses.space.bytes()),
                response.layout(), () -> clock.getAsLong() + lead);
    }

    /// It asks for a collection as the JDK does when it has run out of mappings.
    private static void requireRoom() throws IOException {
        if (BLANKED.get() >= BLANKED_MAX) {
            System.gc();
            throw new IOException("this process waits for its collector to end " + BLANKED_MAX + " unused mappings");
        }
    }

    private void take(ViewFiles.Entry file, boolean isReuses) throws IOException {
        if (isReuses && (reuses == null || reuses.serial != file.serial())) {
            clear();
            reuses = Mapping.of(file);
        } else if (!isReuses && !spaces.containsKey(file.serial())) {
            spaces.put(file.serial(), Mapping.of(file));
        }
    }

    /// Blanks all other files. A reader must not trust the zeros of a blanked file. Either the node has changed the layout before it left
    /// that file out, or this method first blanks the page that validates the layout.
    private void keepOnly(Set<Long> serials) {
        if (reuses != null && !serials.contains(reuses.serial)) {
            reuses.blank();
            reuses = null;
        }
        for (Long serial : List.copyOf(Sets.difference(spaces.keySet(), serials))) {
            Objects.requireNonNull(spaces.remove(serial)).blank();
        }
    }

    /// Lets go of all files.
    void clear() {
        keepOnly(Set.of());
    }
}
