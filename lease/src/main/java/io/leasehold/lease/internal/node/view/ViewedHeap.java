package io.leasehold.lease.internal.node.view;

import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.node.memory.EngineHeapLock;
import io.leasehold.lease.internal.node.memory.NodeHeap;
import io.leasehold.lease.internal.protocol.ViewFiles;
import io.leasehold.lease.internal.resident.HeapView;
import io.leasehold.lease.internal.resident.Reuses;
import io.leasehold.rdma.internal.pages.SealedPages;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// A heap of which clients have views, and who has had one. Only the control thread uses it.
final class ViewedHeap {
    private static final int LOCAL_BYTES_MAX = 1 << 30;

    final NodeHeap heap;
    /// A reader can keep its descriptors after its session, so the node remembers it for as long as these files are in use.
    final Set<Reader> readers = new HashSet<>();
    long askedNanos;
    private final EngineHeapLock residence;
    private final long firstAddress;
    private @Nullable SharedPage page;

    /// @param admission whether its token or certificate is still accepted
    record Reader(String principal, BooleanSupplier admission) {
    }

    private record SharedPage(long serial, SealedPages file, Reuses reuses) {
    }

    ViewedHeap(NodeHeap heap, EngineHeapLock residence, long firstAddress) {
        this.heap = heap;
        this.residence = residence;
        this.firstAddress = firstAddress;
    }

    /// The view for a client in the node's JVM.
    HeapView.Parts localView(MemorySegment memory) {
        AtomicReference<@Nullable Reuses> found = new AtomicReference<>();
        residence.excluding(() -> found.set(residence.reuses()));
        Reuses reuses = Objects.requireNonNull(found.get());
        return new HeapView.Parts(heap.spaces().stream().map(space -> new HeapView.Space(firstAddress + space.offset(),
                memory.asSlice(space.offset(), Math.min(space.lengthBytes(), LOCAL_BYTES_MAX)).asByteBuffer()
                        .order(ByteOrder.LITTLE_ENDIAN))).toList(), reuses, reuses.layout(), null);
    }

    boolean isShared() {
        return page != null;
    }

    /// Makes the page of its [Reuses] for other processes.
    void share(long serial) throws IOException {
        SealedPages file = SealedPages.create(Reuses.BYTES);
        page = new SharedPage(serial, file, Reuses.beginIn(file.pages().asByteBuffer()));
        residence.shareReuses(page.reuses);
    }

    /// The layout of a heap that [is shared][#isShared()].
    long layout() {
        return Objects.requireNonNull(page).reuses.layout();
    }

    /// Its files, in the order of [ViewFiles].
    List<ViewFiles.Entry> files(PageMover mover) {
        List<ViewFiles.Entry> files = new ArrayList<>();
        files.add(new ViewFiles.Entry(Objects.requireNonNull(page).serial, 0, Reuses.BYTES, page.file.descriptor()));
        for (Allocation space : heap.spaces()) {
            PageMover.File file = mover.fileOf(space);
            if (file != null) {
                files.add(new ViewFiles.Entry(file.serial(), firstAddress + space.offset(), space.reservedBytes(), file.descriptor()));
            }
        }
        return files;
    }

    void setDeadline(long nanos) {
        if (page != null) {
            page.reuses.setDeadline(nanos);
        }
    }

    /// Ends all views at once for readers that follow the protocol. Other readers lose access only when the files are
    /// [taken away][PageMover#hide].
    void end() {
        residence.endViews();
        if (page != null) {
            residence.shareReuses(null);
            page.file.discard();
            page = null;
        }
    }
}
