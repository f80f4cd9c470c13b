package io.leasehold.structures.internal.object;

import static io.leasehold.structures.internal.protocol.sorted.KeyedOperation.hashable;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.protocol.sorted.KeyRange;
import io.leasehold.structures.internal.protocol.sorted.KeyedOperation;
import io.leasehold.structures.internal.protocol.sorted.SortedResult;
import io.leasehold.structures.internal.replicated.protocol.Edit;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import java.io.DataInput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Implements priority queues as replicated objects. A snapshot is that of [SortedEntries] whose keys are `(priority xor 2^63 - 1):u64
/// element`.
public final class PriorityQueueType implements Machine<PriorityQueueType.State, KeyedOperation<PriorityQueueType.Verb>, SortedResult> {
    public static final String NAME = "leasehold/priority-queue/1";

    private static final Codec<KeyedOperation<Verb>> OPERATIONS =
            KeyedOperation.codec(List.of(Verb.INSERT, Verb.ADD, Verb.REMOVE, Verb.POLL, Verb.GET, Verb.TOP, Verb.SIZE));

    /// The results of `POLL`, `GET` and `TOP` have elements with their priorities, and the others a number.
    public enum Verb { INSERT, ADD, REMOVE, POLL, GET, TOP, SIZE }

    /// One replica. Operations on different elements may run at the same time.
    public static final class State {
        private final SortedEntries ranked = new SortedEntries();
        private final Map<String, Long> priorities = new ConcurrentHashMap<>();

        private State() {
        }

        private static byte[] rank(byte[] element, long priority) {
            return Bytes.concat(Longs.toByteArray(priority ^ Long.MAX_VALUE), element);
        }

        private static long priorityOf(byte[] rank) {
            return Longs.fromByteArray(rank) ^ Long.MAX_VALUE;
        }

        private static byte[] elementOf(byte[] rank) {
            return Arrays.copyOfRange(rank, Long.BYTES, rank.length);
        }

        private @Nullable Long get(byte[] element) {
            return priorities.get(hashable(element));
        }

        private long sum(KeyedOperation<Verb> add) {
            return Math.addExact(Objects.requireNonNullElse(get(add.key()), 0L), add.number());
        }

        /// Returns whether the element was there.
        private boolean set(byte[] element, @Nullable Long priority) {
            Long old = priority == null ? priorities.remove(hashable(element)) : priorities.put(hashable(element), priority);
            if (old != null) {
                ranked.set(rank(element, old), null);
            }
            if (priority != null) {
                ranked.set(rank(element, priority), Edit.NOTHING);
            }
            return old != null;
        }

        private SortedResult top(long count) {
            List<Map.Entry<byte[], byte[]>> best = new ArrayList<>();
            Iterator<byte[]> ranks = ranked.within(KeyRange.ALL, false).keySet().iterator();
            while (best.size() < Math.min(count, Operation.BATCH_MAX) && ranks.hasNext()) {
                byte[] rank = ranks.next();
                best.add(Map.entry(elementOf(rank), Longs.toByteArray(priorityOf(rank))));
            }
            return new SortedResult(best.size(), best, false);
        }
    }

    /// For the host and the handles.
    public PriorityQueueType() {
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public Codec<KeyedOperation<Verb>> operations() {
        return OPERATIONS;
    }

    @Override
    public Codec<SortedResult> results() {
        return SortedResult.CODEC;
    }

    @Override
    public State create() {
        return new State();
    }

    @Override
    public void check(State state, KeyedOperation<Verb> operation) {
        if (operation.verb() == Verb.ADD) {
            long _ = state.sum(operation);
        }
    }

    @Override
    public SortedResult apply(State state, KeyedOperation<Verb> operation) {
        byte[] element = operation.key();
        return switch (operation.verb()) {
            case INSERT -> SortedResult.of(state.get(element) == null && !state.set(element, operation.number()) ? 1 : 0);
            case ADD -> {
                long sum = state.sum(operation);
                state.set(element, sum);
                yield SortedResult.of(sum);
            }
            case REMOVE -> SortedResult.of(state.set(element, null) ? 1 : 0);
            case POLL -> {
                SortedResult first = state.top(1);
                first.entries().forEach(entry -> state.set(entry.getKey(), null));
                yield first;
            }
            case GET -> {
                Long found = state.get(element);
                yield found == null ? SortedResult.of(0)
                        : new SortedResult(1, List.of(Map.entry(element, Longs.toByteArray(found))), false);
            }
            case TOP -> state.top(operation.number());
            case SIZE -> SortedResult.of(state.priorities.size());
        };
    }

    @Override
    public boolean isQuery(KeyedOperation<Verb> operation) {
        return operation.verb() == Verb.GET || operation.verb() == Verb.TOP || operation.verb() == Verb.SIZE;
    }

    private static boolean isOnOneElement(KeyedOperation<Verb> operation) {
        return operation.verb() != Verb.POLL && operation.verb() != Verb.TOP && operation.verb() != Verb.SIZE;
    }

    @Override
    public boolean commute(KeyedOperation<Verb> first, KeyedOperation<Verb> second) {
        return isOnOneElement(first) && isOnOneElement(second) && !Arrays.equals(first.key(), second.key());
    }

    @Override
    public boolean mayRunBeside(KeyedOperation<Verb> query, KeyedOperation<Verb> change) {
        return commute(query, change);
    }

    @Override
    public boolean mayGrow(KeyedOperation<Verb> operation) {
        return operation.verb() == Verb.INSERT || operation.verb() == Verb.ADD;
    }

    /// An element takes about as much in the hash table as among the ranks.
    @Override
    public long sizeBytes(State state) {
        return 2 * state.ranked.sizeBytes();
    }

    @Override
    public long sizeOf(DataInput snapshot) throws IOException {
        return 2 * SortedEntries.sizeOf(snapshot);
    }

    @Override
    public Snapshot snapshot(State state) {
        return state.ranked.capture();
    }

    @Override
    public State restore(DataInput in) throws IOException {
        State state = new State();
        SortedEntries.read(in, (rank, _) -> state.set(State.elementOf(rank), State.priorityOf(rank)));
        return state;
    }
}
