package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.LeaseBacking;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.node.memory.Atomics;
import io.leasehold.lease.internal.protocol.DeviceRequirements;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.ConnectionHandler;
import io.leasehold.rdma.ConnectionRequest;
import io.leasehold.rdma.DeviceAttributes;
import io.leasehold.rdma.Listener;
import io.leasehold.rdma.MemoryWindowType;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.internal.shared.ProcessLimits;
import io.leasehold.rdma.internal.stream.SoftwareDevice;
import java.lang.System.Logger.Level;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/// What a node has of its device. Protection domains keep three kinds of queue pair apart, so that a key opens nothing through a
/// queue pair that it is not meant for:
///
/// | domain | queue pairs | regions |
/// |---|---|---|
/// | data: one, or one for each session | the sessions' data queue pairs | what opens memory and lease words: see [Backing] |
/// | control | the sessions' control queue pairs | message buffers, without remote rights |
/// | loop-back: on a card one for each server thread | the node's own two | the rows of lease words, for the node's swaps |
public final class NodeFabric implements AutoCloseable {
    /// Control connections beyond one for each session: of clients about to introduce themselves, and of sessions that come back.
    private static final int CONNECTIONS_SPARE = 64;
    /// Each takes about a mebibyte of the node's process. Further clients work one-sidedly.
    private static final int DELEGATES_MAX = 256;
    private static final int DENSE_ROWS_MAX = 16;
    private static final long PAGE_BYTES = 4096;

    private static final System.Logger LOG = System.getLogger(NodeFabric.class.getName());

    private final RdmaDevice device;
    // In the order of opening.
    private final ArrayDeque<AutoCloseable> opened;
    private final Listener listener;
    private final ProtectionDomain controlDomain;
    private final LoopBack loopBack;
    private final MemorySegment memory;
    private final LeaseBacking backing;
    private final SideLimits sideLimits;
    private final long spareLockedBytes;
    private final List<FabricPart> parts = new ArrayList<>();
    private final int connectionsMax;
    private final int delegatesMax;
    private @Nullable Atomics atomics;
    private long rows;

    /// The limits that size the completion queues.
    ///
    /// @param roundMax the most leases that one round begins or ends
    /// @param connectionCompletionsMax the most completions that one control connection has outstanding
    /// @param threads the number of server threads
    public record Limits(int roundMax, int connectionCompletionsMax, int threads) {
    }

    private NodeFabric(RdmaDevice device, NodeOptions options, Limits limits, ConnectionHandler handler, ArrayDeque<AutoCloseable> opened) {
        DeviceRequirements.check(device);
        this.device = device;
        this.opened = opened;
        DeviceAttributes attributes = device.attributes();
        listener = open(device.listen(handler));
        controlDomain = open(device.allocateProtectionDomain());
        loopBack = open(new LoopBack(device));
        int completionsMax = attributes.maxCompletionEntries();
        connectionsMax = Math.min(options.maxSessions() + CONNECTIONS_SPARE, completionsMax / limits.connectionCompletionsMax());
        delegatesMax = Math.min(Math.min(DELEGATES_MAX, options.maxSessions()),
                completionsMax / limits.connectionCompletionsMax() - connectionsMax);
        Arena arena = Arena.ofShared();
        memory = arena.allocate(options.memoryBytes(), PAGE_BYTES);
        backing = choose(options);
        sideLimits = new SideLimits(device, options, backing);
        spareLockedBytes = LockedMemory.spareBytes(device, options, backing);
        openParts(options, limits, arena);
    }

    /// Opens what a node of `options` needs, and listens; `handler` may be called at once.
    ///
    /// @param owned whether the device is closed with it, also if this fails
    public static NodeFabric open(RdmaDevice device, boolean owned, NodeOptions options, Limits limits, ConnectionHandler handler) {
        ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();
        if (owned) {
            opened.push(device);
        }
        try {
            return new NodeFabric(device, options, limits, handler, opened);
        } catch (RuntimeException | Error e) {
            closeAll(opened);
            throw e;
        }
    }

    /// Empty unless the device locks memory, and the process has a limit on that. Any thread may ask.
    public Optional<LimitUsage> lockedMemory() {
        return LockedMemory.usage(device, ProcessLimits.OWN);
    }

    /// The longest range that a lease can cover.
    public long leaseBytesMax() {
        return backing == LeaseBacking.WINDOW ? device.attributes().maxWindowBytes() : Long.MAX_VALUE;
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.push(resource);
        return resource;
    }

    private void openParts(NodeOptions options, Limits limits, Arena arena) {
        List<Runnable> registered = new ArrayList<>();
        // As one: memory that could not be deregistered may be read and written still, and must not go.
        opened.push(() -> {
            registered.forEach(Runnable::run);
            arena.close();
        });
        WindowMemory windows =
                backing == LeaseBacking.WINDOW ? new WindowMemory(device, options, memory, limits.threads(), sideLimits.keysMax) : null;
        if (windows != null) {
            registered.add(windows::close);
        }
        // Every request of a chain that fails completes; chains that were given up may still do so while the next ones run.
        int chainEntries = Math.min(2 * 2 * limits.roundMax() + 16 * DataPath.STEPS_MAX, device.attributes().maxCompletionEntries());
        for (int thread = 0; thread < limits.threads(); thread++) {
            CompletionQueue chains = open(device.createCompletionQueue(chainEntries));
            CompletionQueue control =
                    open(device.createCompletionQueue((connectionsMax + delegatesMax) * limits.connectionCompletionsMax()));
            Backing own;
            if (windows == null) {
                RegionBacking regions = new RegionBacking(device, memory);
                registered.add(regions::close);
                own = regions;
            } else {
                own = new WindowBacking(windows, thread, new ChainRunner(chains));
            }
            LoopBack loop = thread == 0 || isSoftware() ? loopBack : open(new LoopBack(device));
            parts.add(new FabricPart(thread, control, chains, own, isSoftware() ? new Swapper.OfProcessor() : loop, loop.domain()));
        }
    }

    /// What leases rest on; says so, for a device that lacks something costs its users something.
    private LeaseBacking choose(NodeOptions options) {
        DeviceAttributes attributes = device.attributes();
        if (options.regionsOnly()) {
            LOG.log(Level.INFO, "each lease gets a memory region of its own on device {0}, as the options say", attributes.name());
            return LeaseBacking.REGION;
        }
        LeaseBacking backing = LeaseBacking.of(attributes);
        if (backing == LeaseBacking.WINDOW) {
            LOG.log(Level.DEBUG, "each lease gets a memory window on device {0}", attributes.name());
        } else {
            LOG.log(Level.WARNING, "each lease gets a memory region of its own, which takes longer to grant than a memory window: "
                    + "device {0} {1}", attributes.name(), attributes.windowTypes().contains(MemoryWindowType.TYPE_2B)
                            ? "does not enforce the bounds of its memory windows" : "has no memory windows of type 2B");
        }
        return backing;
    }

    public RdmaDevice device() {
        return device;
    }

    public Listener listener() {
        return listener;
    }

    public SideLimits sideLimits() {
        return sideLimits;
    }

    public LoopBack loopBack() {
        return loopBack;
    }

    /// Whether the processor emulates the device.
    public boolean isSoftware() {
        return device instanceof SoftwareDevice;
    }

    /// Accepts a queue pair. One thread of a software device serves all those of a part.
    public void accept(ConnectionRequest request, FabricPart part, QueuePair queuePair, byte[] privateData) {
        if (device instanceof SoftwareDevice software) {
            software.shareThread(queuePair, part.thread());
        }
        request.accept(queuePair, privateData);
    }

    /// As [#accept], for a control queue pair.
    public void acceptControl(ConnectionRequest request, FabricPart part, QueuePair queuePair, byte[] privateData) {
        if (device instanceof SoftwareDevice software) {
            software.holdAcknowledgements(queuePair);
        }
        accept(request, part, queuePair, privateData);
    }

    /// The atomics for threads other than the control thread, which makes them on the first call.
    public Atomics atomics() {
        if (atomics == null) {
            atomics = isSoftware() ? new Atomics.OfProcessor(memory)
                    : open(new CardAtomics(open(new LoopBack(device)), memory, spareLockedBytes));
        }
        return atomics;
    }

    public ProtectionDomain controlDomain() {
        return controlDomain;
    }

    /// One for each server thread.
    public List<FabricPart> parts() {
        return Collections.unmodifiableList(parts);
    }

    /// All memory.
    public MemorySegment memory() {
        return memory;
    }

    /// What leases rest on.
    public LeaseBacking backing() {
        return backing;
    }

    /// Most control connections at one time: so many that their completions surely fit.
    public int connectionsMax() {
        return connectionsMax;
    }

    /// Most delegates at one time, whose control connections come on top of [#connectionsMax()].
    public int delegatesMax() {
        return delegatesMax;
    }

    /// A row of lease words for a session.
    public WordRow newRow(FabricPart part, int words) {
        long bytes = (long) words * Long.BYTES;
        // Most sessions use a few of their words. Sparse memory takes long to set up, which only many sessions repay.
        if (++rows > DENSE_ROWS_MAX && device instanceof SoftwareDevice software) {
            return new WordRow(arena -> software.allocateSparse(bytes, arena), part.loopDomain());
        }
        return new WordRow(arena -> arena.allocate(bytes, Long.BYTES), part.loopDomain());
    }

    /// A data queue pair, in the domain of its session.
    public DataPath newDataPath(FabricPart part, UUID session, int index, DataDomain domain) {
        QueuePairOptions options = QueuePairOptions.of(part.chainCompletions(), part.chainCompletions())
                .withDepth(DataPath.STEPS_MAX, 1).withMaxInlineBytes(0)
                .withMaxReadAtomic(device.attributes().maxReadAtomic());
        QueuePair queuePair = domain.make(in -> in.createQueuePair(options));
        try {
            if (device instanceof SoftwareDevice software) {
                software.pingRarely(queuePair);
            }
            return new DataPath(session, index, queuePair, domain);
        } catch (RuntimeException | Error e) {
            queuePair.close();
            domain.gone();
            throw e;
        }
    }

    /// Closes all, and the device if it is owned; the queue pairs of sessions are closed already.
    @Override
    public void close() {
        closeAll(opened);
    }

    private static void closeAll(ArrayDeque<AutoCloseable> opened) {
        while (!opened.isEmpty()) {
            AutoCloseable last = opened.pop();
            try {
                last.close();
            } catch (Exception e) {
                LOG.log(Level.WARNING, "closing " + last + " of a memory node failed; the rest is closed all the same", e);
            }
        }
    }
}
