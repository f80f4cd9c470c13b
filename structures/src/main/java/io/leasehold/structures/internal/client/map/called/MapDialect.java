package io.leasehold.structures.internal.client.map.called;

import io.leasehold.structures.internal.client.map.change.MapPath;
import io.leasehold.structures.internal.protocol.map.ChangeKind;
import io.leasehold.structures.internal.protocol.map.KeyCall;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// Holds what differs between the releases of a node in the calls of a map. An attachment chooses its dialect once. Thread-safe.
public interface MapDialect<K, V> {
    /// The path of an attachment that calls.
    ///
    /// @param rest makes the path for what the node cannot do
    MapPath<K, V> pathOf(MapCalls<K, V> calls, Supplier<? extends MapPath<K, V>> rest);

    /// The most operations in a call.
    int operationsMax();

    /// Whether a batch may have several calls in flight.
    boolean overlapsCalls();

    /// Whether the node takes such an operation on a map that is not managed.
    boolean carries(ChangeKind kind, int keyBytes, int valueBytes, long expectedBytes);

    /// Begins a request for `count` operations, which take `bytes` together.
    ByteBuffer newRequest(boolean isUpdate, int count, int bytes);

    /// What a result has between its outcome and its value.
    int locationBytes();

    /// Whether the node removes the expired entries of a subtable on request.
    boolean takesExpiry();

    /// Makes as many of the first calls as fit one `update`, and returns the replies to those that the node has run.
    List<KeyCall.Reply> runOnKeys(List<KeyCall> calls, UnaryOperator<ByteBuffer> update);
}
