package io.leasehold.replication.state;

import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import java.util.function.Supplier;

/// One structure in a group. Only the applier changes it, and other threads may use the public methods.
public abstract sealed class Held permits HeldMap, HeldQueue, HeldMemory {
    final Entry.Attach origin;
    final Rows rows;

    Held(Entry.Attach origin, Tables tables) {
        this.origin = origin;
        rows = new Rows(tables, origin.spec(), origin.seed());
    }

    static Held create(Entry.Attach origin, Tables tables) {
        return switch (origin.spec().kind()) {
            case MAP -> new HeldMap(origin, tables);
            case QUEUE -> new HeldQueue(origin, tables);
            case COUNTER, MEMORY -> new HeldMemory(origin, tables);
        };
    }

    public Spec spec() {
        return origin.spec();
    }

    /// The name of the heap that clients read.
    public String heap() {
        return rows.heap();
    }

    /// Whether a blocked caller should try again.
    public boolean isReady(boolean forRoom) {
        return true;
    }

    /// When [#expire] next has something to do.
    long dueMicros() {
        return Long.MAX_VALUE;
    }

    void expire(Moment now) {
    }

    abstract Answer execute(Operation operation, Moment now);

    Answer misfit(Operation operation) {
        return new Answer.Invalid(operation.getClass().getSimpleName() + " does not fit '" + spec().name() + "'");
    }

    Image capture() {
        return rows.capture();
    }

    abstract void load(Supplier<byte[]> records);

    /// What its rows take of the node.
    public long storedBytes() {
        return rows.storedBytes();
    }
}
