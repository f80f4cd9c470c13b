package io.leasehold.structures.internal.client.work;

import com.google.common.base.Preconditions;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.internal.client.async.Waiters;
import io.leasehold.structures.internal.client.earlier.EarlierNodes;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.handle.Engine;
import io.leasehold.structures.internal.client.handle.EngineRunner;
import io.leasehold.structures.internal.client.handle.Handle;
import io.leasehold.structures.internal.client.handle.RootCalls;
import io.leasehold.structures.internal.client.memory.HeapMemory;
import io.leasehold.structures.internal.client.memory.SpreadMemory;
import io.leasehold.structures.internal.format.work.WorkRoot;
import io.leasehold.structures.internal.format.work.WorkShape;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.work.WorkOperation;
import io.leasehold.structures.internal.protocol.work.WorkResult;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.retry.Begun;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Makes the calls of one attachment to the engine of a work queue. Thread-safe.
///
/// @param idle what each line said when it was last found idle
record WorkEngine(HeapMemory memory, CallLink link, String what, TimeLimit timeout, Map<Boolean, Idle> idle)
        implements Engine<WorkEngine> {
    /// A watch is renewed after this time, which bounds the harm of one that the node has lost.
    private static final long WATCH_NANOS_MAX = TimeUnit.SECONDS.toNanos(20);

    /// While the line's word in the root stays `readyMicros`, it has no job before about `untilNanos` of this client's clock.
    record Idle(long readyMicros, long untilNanos) {
    }

    static WorkEngine of(Memory memory, String what, TimeLimit timeout) {
        CallLink link = CallLink.required(home(memory), AccessPath.CALLS, StructureCalls.describe(StructureCalls.WORK_QUEUE), timeout,
                EarlierNodes::dialectOf);
        return new WorkEngine((HeapMemory) memory, link, what, timeout, new ConcurrentHashMap<>());
    }

    private static Memory home(Memory memory) {
        return memory instanceof SpreadMemory spread ? spread.home() : memory;
    }

    @Override
    public WorkEngine on(Memory other) {
        return new WorkEngine((HeapMemory) other, link.on(home(other)), what, timeout, idle);
    }

    /// Sets what is stated, unless the principal may only read the queue, and returns the shape.
    ///
    /// @param fresh the shape of a queue that is new
    WorkShape open(String name, WorkShape fresh, WorkShape.Wanted stated) {
        return configure(name, WorkRoot.open(memory, name, fresh, timeout), stated);
    }

    /// As [#open], for the first attachment, whose lookup may have brought the root along.
    WorkShape openSeen(String name, WorkShape fresh, WorkShape.Wanted stated) {
        MemorySegment root = RootCalls.seenRoot(memory.rootHeap());
        return root == null ? open(name, fresh, stated) : configure(name, WorkRoot.decode(name, root), stated);
    }

    private WorkShape configure(String name, WorkShape found, WorkShape.Wanted stated) {
        Preconditions.checkArgument(found.codec().equals(stated.codec()), "'%s' has the codec '%s'", name, found.codec());
        if (stated.or(found).equals(found)) {
            return found;
        }
        try {
            memory.requireWritable();
            Preconditions.checkArgument(!EarlierNodes.isBefore040(link.node()),
                    "'%s' has %s, which cannot change while its node is of 0.3.0", name, found);
            ByteBuffer _ = link.insist(what, CallLink.newRequest(true, 1 + 2 * Long.BYTES + Integer.BYTES)
                    .put(StructureCalls.CONFIGURE_WORK)
                    .putLong(stated.capacity()).putLong(stated.visibilityMicros()).putInt(stated.maxDeliveries()), true);
            return stated.or(found);
        } catch (AccessDeniedException _) {
            return found;
        }
    }

    WorkResult run(WorkOperation operation) {
        if (operation.needsUpgrade() && EarlierNodes.isBefore040(link.node())) {
            throw WorkStore.needsUpgrade(what);
        }
        return resultOf(operation, link.insist(what, requestOf(operation), !operation.isQuery()));
    }

    private @Nullable Begun<WorkResult> begin(WorkOperation update) {
        return link.isWarm() ? Begun.then(link.begin(requestOf(update), true), results -> resultOf(update, results)) : null;
    }

    private static ByteBuffer requestOf(WorkOperation operation) {
        byte[] bytes = operation.encode();
        return CallLink.newRequest(!operation.isQuery(), bytes.length).put(bytes);
    }

    private WorkResult resultOf(WorkOperation operation, ByteBuffer results) {
        WorkResult result = Decoder.read(results, WorkResult::decode);
        if (operation instanceof WorkOperation.Receive receive && result instanceof WorkResult.Idle(long dueMicros, long nowMicros)) {
            long waitNanos = Math.min(WATCH_NANOS_MAX, TimeUnit.MICROSECONDS.toNanos(dueMicros - nowMicros));
            idle.put(receive.isDead(), new Idle(dueMicros, memory.clock().getAsLong() + waitNanos));
        }
        return result;
    }

    private CompletableFuture<?> watch(boolean isDead) {
        Idle last = idle.get(isDead);
        CompletableFuture<Boolean> change = last == null ? null
                : memory.awaitChange(Map.of(WorkRoot.readyWord(memory.root(), isDead), last.readyMicros),
                        Duration.ofNanos(Math.max(1, last.untilNanos - memory.clock().getAsLong())));
        return change != null ? change : Waiters.pause(Waiters.RETRY_NANOS);
    }

    @Override
    public void close() {
        link.close();
    }

    /// @param first the shape with which it was opened
    record Store(EngineRunner<WorkEngine> calls, String name, WorkShape first) implements WorkStore {
        @Override
        public WorkShape shape() {
            return calls.call(engine -> WorkRoot.open(engine.memory, name, first, engine.timeout));
        }

        @Override
        public void configure(WorkShape.Wanted stated) {
            WorkShape _ = calls.call(engine -> engine.open(name, first, stated));
        }

        @Override
        public <T extends @Nullable Object> T apply(Function<Target, T> use) {
            return calls.onHandle(handle -> use.apply(new OnHandle(handle)));
        }

        @Override
        public <T> @Nullable Begun<T> begin(WorkOperation update, BiFunction<WorkStore.Target, WorkResult, T> use) {
            Handle<WorkEngine> handle = calls.handle();
            return Begun.then(handle.begin(engine -> engine.begin(update)), result -> use.apply(new OnHandle(handle), result));
        }

        @Override
        public CompletableFuture<?> watch(boolean isDead) {
            return calls.handle().engine().watch(isDead);
        }

        @Override
        public void close() {
            calls.close();
        }
    }

    private record OnHandle(Handle<WorkEngine> handle) implements WorkStore.Target {
        @Override
        public WorkResult run(WorkOperation operation, boolean waits) {
            return handle.call(operation, WorkEngine::run, waits);
        }
    }
}
