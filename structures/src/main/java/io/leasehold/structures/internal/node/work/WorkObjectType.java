package io.leasehold.structures.internal.node.work;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.format.work.WorkShape;
import io.leasehold.structures.internal.object.LibraryType;
import io.leasehold.structures.internal.protocol.work.WorkOperation;
import io.leasehold.structures.internal.protocol.work.WorkResult;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.io.DataInput;
import java.io.IOException;

/// Runs a [WorkState] on the replicas of a group.
///
/// The catalogue lists a work queue as an object, because 0.2.0 cannot read a further kind.
public final class WorkObjectType implements LibraryType<WorkState, WorkOperation, WorkResult>, TimedState.Factory<WorkState> {
    /// For the service loader.
    public WorkObjectType() {
    }

    @Override
    public String name() {
        return Spec.WORK_QUEUE_TYPE.get(0);
    }

    @Override
    public Codec<WorkOperation> operations() {
        return new ArrayCodec<>(Spec.WORK_QUEUE_TYPE.get(1), WorkOperation::encode, bytes -> Decoder.read(bytes, WorkOperation::decode));
    }

    @Override
    public Codec<WorkResult> results() {
        return new ArrayCodec<>(Spec.WORK_QUEUE_TYPE.get(2), WorkResult::encode, bytes -> Decoder.read(bytes, WorkResult::decode));
    }

    @Override
    public WorkState create() {
        throw new UnsupportedOperationException("a work queue needs the options in its spec");
    }

    @Override
    public WorkState create(Spec spec) {
        return new WorkState(WorkShape.of(spec));
    }

    @Override
    public WorkResult apply(WorkState state, WorkOperation operation) {
        return state.apply(operation);
    }

    @Override
    public boolean isQuery(WorkOperation operation) {
        return operation.isQuery();
    }

    @Override
    public boolean mayGrow(WorkOperation operation) {
        return operation instanceof WorkOperation.Add || operation instanceof WorkOperation.Submit
                || operation instanceof WorkOperation.Explain;
    }

    @Override
    public boolean needsUpgrade(WorkOperation operation) {
        return operation.needsUpgrade();
    }

    @Override
    public long sizeBytes(WorkState state) {
        return state.sizeBytes();
    }

    @Override
    public Snapshot snapshot(WorkState state) {
        return state.capture();
    }

    @Override
    public WorkState restore(DataInput in) throws IOException {
        return WorkState.read(in);
    }
}
