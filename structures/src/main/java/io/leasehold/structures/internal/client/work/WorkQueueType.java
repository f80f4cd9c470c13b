package io.leasehold.structures.internal.client.work;

import com.google.common.collect.Range;
import com.google.common.primitives.Bytes;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Protection;
import io.leasehold.structures.internal.client.cluster.ObjectStore;
import io.leasehold.structures.internal.client.handle.Share;
import io.leasehold.structures.internal.client.memory.LeaseTerms;
import io.leasehold.structures.internal.client.type.Description;
import io.leasehold.structures.internal.client.type.HandleSettings;
import io.leasehold.structures.internal.client.type.HeapType;
import io.leasehold.structures.internal.client.type.Heaps;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.format.machine.MachineSettings;
import io.leasehold.structures.internal.format.work.WorkRoot;
import io.leasehold.structures.internal.format.work.WorkShape;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.work.WorkOperation;
import io.leasehold.structures.internal.protocol.work.WorkResult;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/// Opens and recognises work queues.
public record WorkQueueType(String name, Root root) implements HeapType {
    public static final WorkQueueType TYPE =
            new WorkQueueType("work-queue", new Root(WorkRoot.FORMAT, Range.singleton((long) WorkRoot.BYTES), LeaseTerms.DEFAULT));
    /// A sick node must still serve its other metrics.
    private static final TimeLimit COUNT_LIMIT = TimeLimit.fixed(Duration.ofSeconds(1));

    public Share<WorkStore> open(Opener opener, String queue, WorkShape.Wanted wanted, HandleSettings settings) {
        String what = "an operation on work queue '" + queue + "'";
        // A queue that takes the place of a lost one gets its shape.
        AtomicReference<WorkShape> shape = new AtomicReference<>(wanted.orDefaults());
        Function<Memory, WorkEngine> engines = memory -> {
            WorkEngine engine = WorkEngine.of(memory, what, settings.timeout());
            shape.set(engine.openSeen(queue, Objects.requireNonNull(shape.get()), wanted));
            return engine;
        };
        // Queries go through the log, so that they see what has fallen due.
        return opener.<WorkStore>open(describe(queue, wanted.orDefaults()), settings.readingSettings(wanted.mayChange()), List.of(wanted),
                (client, found) -> new ReplicatedWork(new ObjectStore(client, found, false), what),
                new Heaps.Use<>(Protection.STRUCTURE, _ -> newRootBytes(), engines,
                        calls -> new WorkEngine.Store(calls, queue, Objects.requireNonNull(shape.get())), AccessPath.CALLS,
                        () -> Bytes.concat(new byte[] {StructureCalls.WORK_QUEUE}, WorkRoot.image(wanted.orDefaults()))))
                .afterUnless(told -> told.with(wanted.change()).equals(told),
                        root -> wanted.or(WorkRoot.decode(queue, root)).equals(WorkRoot.decode(queue, root)), store -> {
                    if (wanted.mayChange()) {
                        store.configure(wanted);
                    }
                });
    }

    /// Counts the jobs of the unreplicated queues at one node, and of the replicated ones in these groups.
    public Map<String, WorkResult.Counts> countsAt(Opener node, Set<Integer> groups) {
        String what = "counting jobs";
        Map<String, WorkResult.Counts> all = new TreeMap<>();
        node.heaps().forEachOf(this, (queue, heap) -> all.put(queue, (WorkResult.Counts) node.heaps().once(this, heap,
                memory -> WorkEngine.of(memory, what, TimeLimit.DEFAULT), engine -> engine.run(new WorkOperation.Count()))));
        node.replication(COUNT_LIMIT).filter(_ -> !groups.isEmpty()).ifPresent(catalogue -> catalogue.list().stream()
                .filter(found -> recognise(found.spec()).isPresent() && groups.contains(found.places().getFirst().group()))
                .forEach(found -> all.put(found.spec().name(), (WorkResult.Counts) new ReplicatedWork(
                        new ObjectStore(catalogue.client(), found, true), what)
                        .apply(queue -> queue.run(new WorkOperation.Count(), true)))));
        return all;
    }

    @Override
    public Description describe(String queue, MemorySegment header) {
        return describe(queue, WorkRoot.decode(queue, header));
    }

    private Description describe(String queue, WorkShape shape) {
        return new Description(this, queue, List.of(shape.codec()), shape.capacity(), shape.visibility(), List.of(),
                Map.of(WorkShape.MAX_DELIVERIES, (long) shape.maxDeliveries()));
    }

    @Override
    public Optional<Spec.Kind> replicatedAs() {
        return Optional.of(Spec.Kind.OBJECT);
    }

    @Override
    public List<String> catalogueCodecs(Description queue) {
        return List.of(Spec.WORK_QUEUE_TYPE.getFirst(), queue.codecs().getFirst(),
                String.valueOf(queue.options().get(WorkShape.MAX_DELIVERIES)));
    }

    @Override
    public String libraryType() {
        return Spec.WORK_QUEUE_TYPE.getFirst();
    }

    @Override
    public Optional<Description> recognise(Spec spec) {
        try {
            return spec.isWorkQueue() ? Optional.of(describe(spec.name(), WorkShape.of(MachineSettings.of(spec)))) : Optional.empty();
        } catch (IllegalArgumentException _) {
            // A client has made the spec up. It can still be listed and destroyed as an object.
            return Optional.empty();
        }
    }
}
