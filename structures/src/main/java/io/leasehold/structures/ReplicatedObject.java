package io.leasehold.structures;

import io.leasehold.structures.internal.replicated.ClusterClient;
import io.leasehold.structures.internal.replicated.Deadline;
import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.lang.foreign.MemorySegment;
import java.util.Objects;

/// A handle of a replicated and durable object, whose code is an [ObjectType]. Operations are linearizable. Thread-safe.
///
/// @param <O> the operations, including queries
/// @param <R> their results
public final class ReplicatedObject<O, R> implements AutoCloseable {
    private final ClusterClient client;
    private final Spec spec;
    private final Place place;
    private final ObjectType<?, O, R> type;
    private final Codec<O> operations;
    private final Codec<R> results;
    private final boolean trustsClocks;
    private final String what;

    ReplicatedObject(Replication.Opened opened, ObjectType<?, O, R> type, boolean trustsClocks) {
        client = opened.client();
        spec = opened.structure().spec();
        place = opened.structure().places().getFirst();
        this.type = type;
        operations = type.operations();
        results = type.results();
        this.trustsClocks = trustsClocks;
        what = "an operation on " + spec.kind().noun() + " '" + spec.name() + "'";
    }

    /// The name under which the object was opened.
    public String name() {
        return spec.name();
    }

    /// Runs an operation once, through fail-overs and restarts. A change returns when a majority of the replicas has synced it. The changes
    /// of concurrent callers share a log entry, in which those that commute run in parallel.
    ///
    /// @throws ObjectOperationException if the type's code has thrown
    /// @throws IllegalArgumentException if the operation is longer than [ObjectType#BYTES_MAX]
    /// @throws io.leasehold.lease.CapacityException if it may grow, and a node is full or the principal at its quota
    /// @throws io.leasehold.lease.NodeUnavailableException if no leader could run it within the timeout; nothing happened
    /// @throws io.leasehold.lease.OutcomeUnknownException likewise, but it may be in the log, and take effect once
    /// @throws io.leasehold.lease.NoSuchNameException if the object was destroyed
    public R apply(O operation) {
        byte[] bytes = ArrayCodec.encode(operations, Objects.requireNonNull(operation, "operation"));
        Deadline deadline = client.begin(what);
        Answer.Data result = type.isQuery(operation) ? query(bytes, deadline)
                : client.run(place, new Operation.Invoke(bytes), Answer.Data.class, deadline);
        return results.decode(MemorySegment.ofArray(result.bytes()));
    }

    private Answer.Data query(byte[] bytes, Deadline deadline) {
        Answer answer = client.ask(place.group(), new Request.Query(place.slot(), trustsClocks, bytes), deadline).response().answer();
        return ClusterClient.expect(answer, Answer.Data.class, deadline);
    }

    /// Closes this handle; the object stays.
    @Override
    public void close() {
        client.close();
    }

    @Override
    public String toString() {
        return "ReplicatedObject[" + spec.name() + "]";
    }
}
