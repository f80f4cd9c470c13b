package io.leasehold.structures.internal.object;

import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.IOException;

/// Defines a type of the library's own. Each of its operations does a bounded amount of work, so a node runs it on the thread at hand.
/// It refuses an operation while it decodes or checks it, and so never keeps half of one.
public interface LibraryType<S, O, R> extends ObjectType<S, O, R> {
    /// About what [#sizeBytes] would say after [#restore], without building the state. Short entries take ten times their snapshot.
    default long sizeOf(DataInput snapshot) throws IOException {
        return 0;
    }

    /// Whether a replica of 0.3.0 could not apply an operation.
    default boolean needsUpgrade(O operation) {
        return false;
    }
}
