package io.leasehold.structures;

import com.google.common.base.Preconditions;
import com.google.common.primitives.Longs;
import io.leasehold.structures.internal.client.queue.path.Taken;
import io.leasehold.structures.internal.object.PriorityQueueType.Verb;
import io.leasehold.structures.internal.protocol.sorted.KeyedOperation;
import io.leasehold.structures.internal.protocol.sorted.SortedResult;
import io.leasehold.structures.internal.replicated.protocol.Edit;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.structures.internal.value.UndeliveredElements;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A set of elements, each with a priority that can change. The highest comes first, and among equal ones the
/// element with the least encoding. Thread-safe.
///
/// Elements are equal if their encodings are, which have up to 1 KiB. Operations are linearizable, and fail as [ReplicatedObject#apply]
/// does.
///
/// @param <E> the elements
public final class RemotePriorityQueue<E> implements RemoteStructure {
    private final ReplicatedObject<KeyedOperation<Verb>, SortedResult> object;
    private final Codec<E> codec;

    RemotePriorityQueue(ReplicatedObject<KeyedOperation<Verb>, SortedResult> object, Codec<E> codec) {
        this.object = object;
        this.codec = codec;
    }

    /// The name under which the queue was opened.
    @Override
    public String name() {
        return object.name();
    }

    /// Adds an element. Returns false, and changes nothing, if it is there already.
    public boolean insert(E element, long priority) {
        return apply(Verb.INSERT, element, priority).count() == 1;
    }

    /// Raises the priority of an element, and returns the new one. An absent element is inserted, and begins at 0.
    ///
    /// @throws IllegalArgumentException if `amount` is negative
    /// @throws ObjectOperationException if the priority would overflow; nothing happened
    public long raise(E element, long amount) {
        return apply(Verb.ADD, element, checked(amount)).count();
    }

    /// As [#raise], but lowers the priority.
    public long lower(E element, long amount) {
        return apply(Verb.ADD, element, -checked(amount)).count();
    }

    private static long checked(long amount) {
        Preconditions.checkArgument(amount >= 0, "the amount %s is negative", amount);
        return amount;
    }

    /// Removes an element, and returns whether it was there.
    public boolean remove(E element) {
        return apply(Verb.REMOVE, element, 0).count() == 1;
    }

    /// The priority of an element, if it is there.
    public OptionalLong priority(E element) {
        return apply(Verb.GET, element, 0).entries().stream().mapToLong(found -> Longs.fromByteArray(found.getValue())).findAny();
    }

    /// Removes the first element, and returns it with its priority; `null` if there is none. If the codec cannot decode the element,
    /// this throws the codec's exception, from which [#undelivered] gets it.
    public Map.@Nullable Entry<E, Long> poll() {
        SortedResult result = apply(Verb.POLL, 0);
        if (result.entries().isEmpty()) {
            return null;
        }
        try {
            return entries(result).getFirst();
        } catch (RuntimeException | Error e) {
            Map.Entry<byte[], byte[]> first = result.entries().getFirst();
            throw Taken.thrown(new UndeliveredElements(List.of(first.getKey()), Longs.fromByteArray(first.getValue())).attachTo(e));
        }
    }

    /// The encoding and the priority of the element that the [#poll] which threw `failure` has removed; `null` if it has removed none that
    /// it knows of. A queue that is opened with [Codec#raw] takes these bytes.
    public static Map.@Nullable Entry<byte[], Long> undelivered(Throwable failure) {
        for (UndeliveredElements elements : UndeliveredElements.in(failure)) {
            Long priority = elements.priority();
            if (priority != null) {
                return Map.entry(elements.encodings().getFirst(), priority);
            }
        }
        return null;
    }

    /// The first `count` elements with their priorities, or all if there are fewer.
    ///
    /// @throws IllegalArgumentException unless `count` is 0 to 1,024
    public List<Map.Entry<E, Long>> top(int count) {
        Preconditions.checkArgument(count >= 0 && count <= Operation.BATCH_MAX, "count %s is outside 0 to %s", count, Operation.BATCH_MAX);
        return entries(apply(Verb.TOP, count));
    }

    /// The number of elements.
    public long size() {
        return apply(Verb.SIZE, 0).count();
    }

    private SortedResult apply(Verb verb, long number) {
        return object.apply(new KeyedOperation<>(verb, Edit.NOTHING, Edit.NOTHING, number));
    }

    private SortedResult apply(Verb verb, E element, long number) {
        return object.apply(new KeyedOperation<>(verb, ArrayCodec.encode(codec, Objects.requireNonNull(element)), Edit.NOTHING, number));
    }

    private List<Map.Entry<E, Long>> entries(SortedResult result) {
        return result.entries().stream()
                .map(found -> Map.entry(ArrayCodec.decode(codec, found.getKey()), Longs.fromByteArray(found.getValue()))).toList();
    }

    /// Closes this handle; the queue stays until [Leasehold#destroy].
    @Override
    public void close() {
        object.close();
    }

    @Override
    public String toString() {
        return "RemotePriorityQueue[" + name() + "]";
    }
}
