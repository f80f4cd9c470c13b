package io.leasehold.lease.internal.node.view;

import com.google.common.math.LongMath;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.node.memory.NodeMemory;
import io.leasehold.lease.internal.protocol.ViewFiles;
import io.leasehold.rdma.internal.pages.SealedPages;
import io.leasehold.rdma.internal.pages.SystemPages;
import io.leasehold.rdma.internal.shared.ProcessLimits;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.stream.SoftwareDevice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Moves roots and chunks into sealed files and out again, one at a time. They keep their addresses, so leases and the engine notice
/// only a pause, for one copy. Another thread gets the new pages ready. Only the control thread uses this class.
final class PageMover {
    private static final System.Logger LOG = System.getLogger(PageMover.class.getName());
    private static final Threads.Starter PREPARERS = Threads.upkeep("leasehold-node-pages");
    /// Each space that has moved takes up to two of the process's mappings, of which Linux allows 65,530 by default.
    private static final int SPACES_MAX = 8192;
    /// A busy machine moves at least twice as much, and the node has half of its longest term to take all files away.
    private static final long BYTES_PER_TERM_MILLI = 128 << 10;
    private static final long SHOWN_BYTES_MIN = 16 << 20;

    private final Host host;
    private final LongSupplier spareBytes;
    private final LingeringFiles lingering;
    private final long shownBytesMax;
    private final Set<Allocation> entering = new LinkedHashSet<>();
    private final Map<Allocation, File> shown = new HashMap<>();
    /// Each with the time until which it waits for readers to let go of other files.
    private final SequencedMap<Allocation, Long> leaving = new LinkedHashMap<>();
    /// All that have moved since they were allocated, in either direction.
    private final Set<Allocation> moved = new HashSet<>();
    private final AtomicReference<@Nullable Fresh> prepared = new AtomicReference<>();
    private volatile boolean isClosed;
    private boolean isPreparing;
    private @Nullable String failure;
    /// Readers try again every second, and a limit of the system may last for months.
    private @Nullable String loggedFailure;
    /// Of the spaces that are entering or shown.
    private long shownBytes;
    private long lastSerial;

    /// What a mover has of its node.
    record Host(NodeOptions options, MemorySegment bytes, NodeMemory memory, SoftwareDevice device, Executor controlThread,
            ProcessLimits limits) {
    }

    /// @param number see [LingeringFiles#watch]
    record File(long serial, int descriptor, int number) {
    }

    /// @param file `null` for pages of the node alone
    private record Fresh(MemorySegment pages, @Nullable SealedPages file) {
        void discard() {
            if (file != null) {
                file.discard();
            } else {
                SystemPages.unmap(pages);
            }
        }
    }

    /// @param spareBytes how much more than its size the process may take
    PageMover(Host host, LongSupplier spareBytes) {
        this.host = host;
        this.spareBytes = spareBytes;
        lingering = new LingeringFiles(spareBytes);
        shownBytesMax = Math.max(SHOWN_BYTES_MIN, LongMath.saturatedMultiply(host.options.maxTerm().toMillis(), BYTES_PER_TERM_MILLI));
    }

    private MemorySegment pagesOf(Allocation space) {
        return host.bytes.asSlice(space.offset(), space.reservedBytes());
    }

    /// A number that no file of this node has had.
    long nextSerial() {
        return ++lastSerial;
    }

    /// The file that readers may get of a space, if it has one.
    @Nullable File fileOf(Allocation space) {
        return leaving.containsKey(space) ? null : shown.get(space);
    }

    /// Has a space without a [file][#fileOf] move into one, and returns why it cannot, or `null`.
    @Nullable String show(Allocation space) {
        if (entering.contains(space) || leaving.containsKey(space)) {
            return null;
        }
        String obstacle = obstacleTo(space);
        if (obstacle == null) {
            entering.add(space);
            shownBytes += space.reservedBytes();
            prepareNext();
        }
        return obstacle;
    }

    private @Nullable String obstacleTo(Allocation space) {
        if ((space.offset() | space.reservedBytes()) % SystemPages.PAGE_BYTES != 0 || space.reservedBytes() > ViewFiles.FILE_BYTES_MAX) {
            return "a part of the structure has no pages of its own, as on a node that was full";
        }
        if (shownBytes + space.reservedBytes() > shownBytesMax) {
            return "the node shows at most " + (shownBytesMax >> 20) + " MiB, which it can take back within its --max-term";
        }
        if (lingering.isExcessive()) {
            return "readers keep files that the node has given up, and it has no memory to spare";
        }
        return failure != null ? failure : moved.size() + entering.size() + lingering.count() >= SPACES_MAX
                ? "the node has " + SPACES_MAX + " chunks in files" : lackOfDescriptors();
    }

    /// Sessions and disks get the other half.
    @Nullable String lackOfDescriptors() {
        ProcessLimits.Room room = host.limits.descriptors();
        return room.spare() - entering.size() > room.limit() / 2 ? null
                : "the node has half of its " + room.limit() + " file descriptors in use; raise that limit by ulimit -n or LimitNOFILE";
    }

    /// Takes a space out of its file, so that whoever has that sees no further change.
    ///
    /// @param patientUntilNanos see [#leaving]
    void hide(Allocation space, long patientUntilNanos) {
        if (entering.remove(space)) {
            shownBytes -= space.reservedBytes();
        } else if (shown.containsKey(space)) {
            leaving.putIfAbsent(space, patientUntilNanos);
            prepareNext();
        }
    }

    /// Lets go of the file of a space that has been freed, before its range can hold anything else.
    void freed(Allocation space) {
        if (entering.remove(space)) {
            shownBytes -= space.reservedBytes();
        }
        if (!moved.contains(space)) {
            host.memory.recycle(space);
            return;
        }
        leaving.remove(space);
        try {
            // Pages that have moved back are replaced too, which lets the system join their mapping to its neighbours.
            SystemPages.replace(pagesOf(space));
        } catch (IOException e) {
            LOG.log(Level.ERROR, "the node cannot take a freed range from its readers, and does not use it again", e);
            return;
        }
        moved.remove(space);
        File file = giveUp(space);
        if (file == null) {
            host.memory.recycle(space);
        } else {
            lingering.addFreed(file.number, space.reservedBytes(), () -> host.memory.recycle(space));
        }
    }

    private @Nullable File giveUp(Allocation space) {
        File file = shown.remove(space);
        if (file != null) {
            shownBytes -= space.reservedBytes();
            SystemPages.close(file.descriptor);
        }
        return file;
    }

    /// Goes on with what has had to wait.
    void poll() {
        lingering.poll();
        prepareNext();
    }

    /// Lets readers try again after the system has refused something.
    void forgetFailure() {
        failure = null;
    }

    boolean isIdle() {
        return entering.isEmpty() && leaving.isEmpty() && lingering.isEmpty();
    }

    private void prepareNext() {
        Map.Entry<Allocation, Long> out = leaving.firstEntry();
        boolean waits = out == null ? entering.isEmpty()
                : lingering.isExcessive() && host.options.clock().getAsLong() - out.getValue() < 0;
        if (isPreparing || isClosed || waits) {
            return;
        }
        isPreparing = true;
        Allocation space = out != null ? out.getKey() : entering.iterator().next();
        PREPARERS.start(() -> prepare(space, out == null));
    }

    /// Runs on another thread.
    private void prepare(Allocation space, boolean enters) {
        try {
            // The first answer takes long, which the control thread must not wait for.
            long _ = spareBytes.getAsLong();
            SealedPages file = enters ? SealedPages.create(space.reservedBytes()) : null;
            prepared.set(new Fresh(file != null ? file.pages() : SystemPages.allocate(space.reservedBytes()), file));
            host.controlThread.execute(() -> finish(space));
        } catch (IOException | RuntimeException e) {
            host.controlThread.execute(() -> fail(e));
        }
        if (isClosed) {
            discardPrepared();
        }
    }

    private void discardPrepared() {
        Optional.ofNullable(prepared.getAndSet(null)).ifPresent(Fresh::discard);
    }

    private void finish(Allocation space) {
        Fresh fresh = prepared.getAndSet(null);
        if (fresh == null) {
            return;
        }
        try {
            if (fresh.file != null && entering.contains(space)) {
                int number = lingering.watch(fresh.file);
                move(fresh, space);
                entering.remove(space);
                shown.put(space, new File(nextSerial(), fresh.file.descriptor(), number));
            } else if (fresh.file == null && leaving.containsKey(space)) {
                move(fresh, space);
                leaving.remove(space);
                lingering.add(Objects.requireNonNull(giveUp(space)).number, space.reservedBytes());
            } else {
                fresh.discard();
            }
        } catch (IOException e) {
            fresh.discard();
            fail(e);
            return;
        }
        isPreparing = false;
        poll();
    }

    /// Only the device, the engine and this thread write a heap.
    private void move(Fresh fresh, Allocation space) throws IOException {
        MemorySegment pages = pagesOf(space);
        try {
            host.device.pauseWrites(pages, () -> Objects.requireNonNull(space.use().heap()).excludingResident(() -> {
                try {
                    SystemPages.move(fresh.pages, pages);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }));
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
        moved.add(space);
    }

    /// The next poll tries again to move what is leaving.
    private void fail(Exception cause) {
        String reason = "the node cannot share its memory: " + cause.getMessage();
        if (!leaving.isEmpty() && failure == null) {
            LOG.log(Level.ERROR, "the node cannot take a heap from readers whose right has ended, and keeps trying", cause);
        } else if (leaving.isEmpty() && !reason.equals(loggedFailure)) {
            // Only the stack of a bug tells anything.
            LOG.log(Level.WARNING, "readers call for now, since " + reason, cause instanceof IOException ? null : cause);
            loggedFailure = reason;
        }
        failure = reason;
        entering.forEach(space -> shownBytes -= space.reservedBytes());
        entering.clear();
        isPreparing = false;
    }

    /// Replaces all files by zeros, since the process may put anything where the node's memory was.
    void close() {
        isClosed = true;
        discardPrepared();
        List.copyOf(shown.keySet()).forEach(this::freed);
        lingering.close();
    }
}
