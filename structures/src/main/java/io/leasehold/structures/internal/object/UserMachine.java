package io.leasehold.structures.internal.object;

import io.leasehold.structures.Codec;
import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.IOException;
import java.util.Optional;

/// Adapts a user's type, which has neither settings nor timers, and whose code may never return.
record UserMachine<S, O, R>(ObjectType<S, O, R> type) implements Machine<S, O, R> {
    @Override
    public boolean isBounded() {
        return false;
    }

    @Override
    public String name() {
        return type.name();
    }

    @Override
    public Codec<O> operations() {
        return type.operations();
    }

    @Override
    public Codec<R> results() {
        return type.results();
    }

    @Override
    public S create() {
        return type.create();
    }

    @Override
    public void check(S state, O operation) {
        type.check(state, operation);
    }

    @Override
    public Optional<Runnable> prepareUndo(S state, O change) {
        return type.prepareUndo(state, change);
    }

    @Override
    public R apply(S state, O operation) {
        return type.apply(state, operation);
    }

    @Override
    public boolean isQuery(O operation) {
        return type.isQuery(operation);
    }

    @Override
    public boolean commute(O first, O second) {
        return type.commute(first, second);
    }

    @Override
    public boolean mayRunBeside(O query, O change) {
        return type.mayRunBeside(query, change);
    }

    @Override
    public boolean mayGrow(O operation) {
        return type.mayGrow(operation);
    }

    @Override
    public long sizeBytes(S state) {
        return type.sizeBytes(state);
    }

    @Override
    public Snapshot snapshot(S state) {
        return type.snapshot(state);
    }

    @Override
    public S restore(DataInput in) throws IOException {
        return type.restore(in);
    }
}
