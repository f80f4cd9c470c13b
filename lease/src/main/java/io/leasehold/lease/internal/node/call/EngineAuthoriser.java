package io.leasehold.lease.internal.node.call;

import com.google.common.util.concurrent.MoreExecutors;
import io.leasehold.lease.HeapKind;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.node.fabric.NodeFabric;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.grant.Permissions;
import io.leasehold.lease.internal.node.memory.Atomics;
import io.leasehold.lease.internal.node.memory.CacheMemory;
import io.leasehold.lease.internal.node.memory.CheckedMemory;
import io.leasehold.lease.internal.node.memory.EngineHeapLock;
import io.leasehold.lease.internal.node.memory.FreeRanges.Span;
import io.leasehold.lease.internal.node.memory.NodeHeap;
import io.leasehold.lease.internal.resident.LocalEngineRegistry;
import io.leasehold.lease.internal.resident.Resident;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.lease.internal.resident.ResidentProvider;
import io.leasehold.lease.internal.time.TimingWheel;
import io.leasehold.lease.internal.time.TimingWheel.Timer;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.internal.shared.Threads;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Decides which sessions may call the resident engine of which heap. A heap has an engine while a session uses it, or for good if
/// that is stateful. Only the control thread uses this class, except for the methods that end in `Soon` or `SoonIfIdle`.
///
/// The control thread asks the policy again after each term, so a call neither waits for it nor reads a clock.
public final class EngineAuthoriser {
    private static final System.Logger LOG = System.getLogger(EngineAuthoriser.class.getName());
    /// A session works one-sidedly on further heaps, as far as their structures allow it.
    private static final int TENANCIES_MAX = 4096;
    /// What an engine takes of the Java heap with its buffers.
    private static final int ENGINE_BYTES = 12 << 10;

    /// The heaps of the node.
    public interface Heaps {
        @Nullable NodeHeap findHeap(long id);

        /// Allocates extents of at least `minBytes` each, or none if a request for them would have to wait or fail.
        List<Span> extentsAtHand(NodeSession session, NodeHeap heap, HeapKind kind, long minBytes, long preferredBytes);

        /// As [#extentsAtHand] for the node's own work, which takes little.
        List<Span> extentForChore(NodeHeap heap, HeapKind kind, long minBytes);

        CacheMemory caches();
    }

    private record Engine(EngineHeapLock residence, ResidentMemory memory, Resident resident, EngineChores chores, Charge charge,
            Set<EnginePermit> tenancies) {
    }

    private final @Nullable ResidentProvider provider = ResidentProvider.load();
    private final NodeOptions options;
    private final long epoch;
    private final NodeFabric fabric;
    private final Heaps heaps;
    private final Permissions permissions;
    private final Executor controlThread;
    private final TimingWheel<Runnable> wheel;
    private final EngineChores.Host choresHost;
    private final Timer<Runnable> reviews = new Timer<>(this::review);
    private final Map<NodeSession, SessionEngines> tenants = new HashMap<>();
    private final Map<NodeHeap, Engine> engines = new LinkedHashMap<>();

    public EngineAuthoriser(NodeOptions options, long epoch, NodeFabric fabric, Heaps heaps, Executor controlThread,
            TimingWheel<Runnable> wheel) {
        this.options = options;
        this.epoch = epoch;
        this.fabric = fabric;
        this.heaps = heaps;
        permissions = new Permissions(options.policy());
        this.controlThread = controlThread;
        this.wheel = wheel;
        choresHost = new EngineChores.Host(controlThread,
                MoreExecutors.newSequentialExecutor(Threads.upkeep("leasehold-node-chores")::start), wheel, heaps, options.clock());
    }

    /// The name of the node's resident engine, or `null` if it has none.
    public @Nullable String providerName() {
        return provider == null ? null : provider.name();
    }

    Heaps heaps() {
        return heaps;
    }

    public void begin(NodeSession session) {
        SessionEngines tenant = new SessionEngines(session, this);
        tenants.put(session, tenant);
        if (provider != null && fabric.isSoftware()) {
            LocalEngineRegistry.add(epoch, session.id, tenant);
        }
    }

    /// The tenant of a session that has not ended.
    public SessionEngines of(NodeSession session) {
        return Objects.requireNonNull(tenants.get(session));
    }

    /// No engine does anything for the session after this has returned.
    public void end(NodeSession session) {
        SessionEngines tenant = tenants.remove(session);
        if (tenant != null) {
            LocalEngineRegistry.remove(epoch, session.id);
            tenant.tenancies().forEach(tenancy -> end(tenant, tenancy, false));
        }
    }

    /// Ends all calls on a heap whose rights have changed.
    public void endAll(NodeHeap heap) {
        Engine engine = engines.get(heap);
        if (engine != null) {
            engine.chores.review();
            List.copyOf(engine.tenancies).forEach(tenancy -> end(of(tenancy.session), tenancy, false));
        }
    }

    /// Ends the engine of a heap that is about to be destroyed.
    public void discard(NodeHeap heap) {
        endAll(heap);
        detach(heap);
    }

    /// Ends all engines.
    void close() {
        List.copyOf(engines.keySet()).forEach(this::discard);
    }

    private void detach(NodeHeap heap) {
        Engine engine = engines.remove(heap);
        if (engine != null) {
            engine.chores.close();
            engine.residence.excluding(engine.resident::close);
            engine.charge.close();
            heap.closeResidence();
        }
    }

    void admitSoon(SessionEngines tenant, long allocation, Runnable decided) {
        controlThread.execute(() -> {
            try {
                admit(tenant, allocation);
            } catch (RdmaException e) {
                LOG.log(System.Logger.Level.WARNING, "the device has no loopback queue pair for calls, so clients work one-sidedly", e);
            }
            decided.run();
        });
    }

    private void admit(SessionEngines tenant, long allocation) {
        NodeHeap heap = heaps.findHeap(allocation);
        if (provider == null || heap == null || tenant.session.ended || tenant.find(allocation) != null
                || tenant.tenancies().size() == TENANCIES_MAX || !permissions.mayOpen(tenant.session, heap.target())) {
            return;
        }
        Engine engine = engines.get(heap);
        if (engine == null) {
            if (tenant.payer().budget().isExhausted()) {
                return;
            }
            engine = attach(provider, heap);
            engines.put(heap, engine);
        }
        EnginePermit tenancy = new EnginePermit(tenant.session, heap, engine.residence, engine.memory,
                engine.resident.admit(tenant.payer()), this);
        tenancy.setMayWrite(permissions.mayCallUpdates(tenant.session, heap.target()));
        engine.tenancies.add(tenancy);
        tenant.add(tenancy);
        reviewLater();
    }

    private Engine attach(ResidentProvider from, NodeHeap heap) {
        Atomics atomics = fabric.atomics();
        EngineHeapLock residence = heap.openResidence(controlThread);
        long firstAddress = from.firstAddress(options.node());
        EngineChores chores = new EngineChores(heap, residence, firstAddress, choresHost);
        ResidentMemory memory = new CheckedMemory(heap, residence, fabric.memory(), firstAddress, atomics, chores, options.clock());
        Charge charge = memory.payer().charge(Purpose.BOOKKEEPING, "");
        charge.set(ENGINE_BYTES);
        return new Engine(residence, memory, from.attach(memory), chores, charge, new LinkedHashSet<>());
    }

    void endSoonIfIdle(EnginePermit tenancy) {
        controlThread.execute(() -> {
            if (tenancy.isAdmitted()) {
                end(of(tenancy.session), tenancy, true);
            }
        });
    }

    private void end(SessionEngines tenant, EnginePermit tenancy, boolean onlyIfIdle) {
        if (tenancy.end(onlyIfIdle)) {
            tenant.remove(tenancy);
            Engine engine = Objects.requireNonNull(engines.get(tenancy.heap));
            engine.tenancies.remove(tenancy);
            if (engine.tenancies.isEmpty() && engine.resident.isStateful()) {
                tenancy.heap.recallResident();
            } else if (engine.tenancies.isEmpty()) {
                detach(tenancy.heap);
            }
        }
    }

    /// Asks the policy again about all tenancies, and ends those that their sessions never came back to.
    public void review() {
        for (EnginePermit tenancy : engines.values().stream().flatMap(engine -> engine.tenancies.stream()).toList()) {
            tenancy.setMayWrite(permissions.mayCallUpdates(tenancy.session, tenancy.heap.target()));
            boolean mayRead = permissions.mayOpen(tenancy.session, tenancy.heap.target());
            if (!mayRead || tenancy.review()) {
                end(of(tenancy.session), tenancy, mayRead);
            }
        }
        reviewLater();
    }

    private void reviewLater() {
        if (!reviews.isSet() && engines.values().stream().anyMatch(engine -> !engine.tenancies.isEmpty())) {
            wheel.set(reviews, options.clock().getAsLong() + NodeCalls.permitTerm(options).toNanos());
        }
    }
}
