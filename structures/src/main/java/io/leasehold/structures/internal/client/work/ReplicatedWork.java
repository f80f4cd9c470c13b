package io.leasehold.structures.internal.client.work;

import io.leasehold.structures.internal.client.cluster.ObjectStore;
import io.leasehold.structures.internal.format.machine.MachineSettings;
import io.leasehold.structures.internal.format.work.WorkShape;
import io.leasehold.structures.internal.protocol.work.WorkOperation;
import io.leasehold.structures.internal.protocol.work.WorkResult;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.LogPosition;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Response;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.retry.RetryDeadline;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Implements a work queue behind a group's log. Its leader appends an entry when a job falls due, which ends the watches. Thread-safe.
final class ReplicatedWork implements WorkStore {

    private final ObjectStore object;
    private final String what;
    // Guarded by this.
    private Deliveries latest = new Deliveries(LogPosition.NONE);

    /// The operations of one caller. Not thread-safe.
    private final class Use implements Target {
        private LogPosition position = LogPosition.NONE;

        @Override
        public WorkResult run(WorkOperation operation, boolean waits) {
            RetryDeadline deadline = object.client().begin(what).waiting(waits);
            Response response = send(LogPosition.NONE, deadline, operation);
            position = response.position();
            return resultOf(response, deadline);
        }

        @Override
        public Target forReceived() {
            return deliveriesAt(position);
        }
    }

    /// Settles the jobs that were received in one term. After a restore from an earlier backup, their ids and receipts may mean other jobs.
    private final class Deliveries implements Target {
        /// Where the last of them was received.
        volatile LogPosition since;

        Deliveries(LogPosition since) {
            this.since = since;
        }

        @Override
        public WorkResult run(WorkOperation settle, boolean waits) {
            RetryDeadline deadline = object.client().begin(what).waiting(waits);
            Response response = send(since, deadline, settle);
            return response.isRewound() ? new WorkResult.Done(0) : resultOf(response, deadline);
        }
    }

    ReplicatedWork(ObjectStore object, String what) {
        this.object = object;
        this.what = what;
    }

    private Response send(LogPosition since, RetryDeadline deadline, WorkOperation operation) {
        Supplier<Response> request = () -> object.applySince(since, deadline, operation.encode(), operation.isQuery());
        if (!operation.needsUpgrade()) {
            return request.get();
        }
        // A consumer can do without its reason, and should not wait for that.
        Response response = operation instanceof WorkOperation.Explain ? request.get() : object.client().onceUpgraded(deadline, request);
        if (response.answer().equals(Request.NOT_UPGRADED)
                || (response.answer() instanceof NodeAnswer.Failed(boolean _, String detail)
                        && detail.endsWith(Decoder.OF_LATER_RELEASE))) {
            throw WorkStore.needsUpgrade(what);
        }
        return response;
    }

    @Override
    public WorkShape shape() {
        return WorkShape.of(MachineSettings.of(object.settings().read(true)));
    }

    @Override
    public void configure(WorkShape.Wanted stated) {
        Spec _ = object.settings().change(stated.change());
    }

    private static WorkResult resultOf(Response response, RetryDeadline deadline) {
        return Decoder.read(ObjectStore.resultOf(response, deadline), WorkResult::decode);
    }

    /// Jobs with one target are acknowledged together.
    private synchronized Target deliveriesAt(LogPosition position) {
        if (position.termId() != latest.since.termId()) {
            latest = new Deliveries(position);
        } else if (position.index() > latest.since.index()) {
            latest.since = position;
        }
        return latest;
    }

    @Override
    public <T extends @Nullable Object> T apply(Function<Target, T> use) {
        return use.apply(new Use());
    }

    @Override
    public CompletableFuture<?> watch(boolean isDead) {
        return object.client().await(object.structure().places().getFirst(), isDead);
    }

    @Override
    public void close() {
        object.close();
    }
}
