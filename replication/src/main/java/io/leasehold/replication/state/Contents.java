package io.leasehold.replication.state;

import io.leasehold.structures.internal.replicated.protocol.Answer;
import io.leasehold.structures.internal.replicated.protocol.Operation;
import java.util.function.Supplier;

/// What a group holds. Only the applier uses these methods.
public abstract sealed class Contents permits Catalogue, Structures {
    /// Begins an entry.
    void advance(Moment now) {
    }

    void attach(Entry.Attach attach, Moment now) {
    }

    abstract Answer execute(int slot, Operation operation, Moment now);

    /// Ends an entry: afterwards clients can read all its changes.
    void flush() {
    }

    abstract Image capture();

    /// Reads the records of an image into contents that are empty.
    abstract void load(Supplier<byte[]> records);

    /// Frees the memory of the node that it takes.
    void destroy() {
    }
}
