package io.leasehold.structures.internal.client.cluster;

import io.leasehold.structures.internal.replicated.protocol.LogPosition;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Response;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.replicated.protocol.Structure;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;

/// Reaches an object behind a group's log. Thread-safe.
///
/// @param trustsClocks whether queries may rely on the leader's clock
public record ObjectStore(ClusterClient client, Structure structure, boolean trustsClocks) implements MachineStore {
    @Override
    public String name() {
        return structure.spec().name();
    }

    @Override
    public String noun() {
        return structure.spec().kind().noun();
    }

    @Override
    public Spec readSettings() {
        return settings().read(true);
    }

    @Override
    public Spec offerSettings(Operation.Configure stated) {
        return settings().offer(stated);
    }

    @Override
    public RetryDeadline begin(String what) {
        return client.begin(what);
    }

    @Override
    public TimeLimit timeout() {
        return client.timeout();
    }

    @Override
    public Pacing pacing() {
        return client.pacing();
    }

    @Override
    public byte[] apply(String what, byte[] operation, boolean isQuery) {
        return apply(client.begin(what), operation, isQuery);
    }

    public byte[] apply(RetryDeadline deadline, byte[] operation, boolean isQuery) {
        return resultOf(applySince(LogPosition.NONE, deadline, operation, isQuery), deadline);
    }

    /// See [ClusterClient#runSince].
    public Response applySince(LogPosition since, RetryDeadline deadline, byte[] operation, boolean isQuery) {
        Place place = structure.places().getFirst();
        if (!isQuery) {
            return client.runSince(since, place, new Operation.Invoke(operation), deadline);
        }
        return client.askSince(since, place.group(), new Request.Query(place.slot(), trustsClocks, operation), deadline).response();
    }

    public StoredSettings settings() {
        return new StoredSettings(client, structure);
    }

    /// The result in a response, or the failure.
    public static byte[] resultOf(Response response, RetryDeadline deadline) {
        return ClusterClient.expect(response.answer(), NodeAnswer.Data.class, deadline).bytes();
    }

    @Override
    public void close() {
        client.close();
    }
}
