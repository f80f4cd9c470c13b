package io.leasehold.structures.internal.handle;

import java.nio.ByteBuffer;

/// A handle inside the node, which runs the operations that one client sends. Thread-safe.
public interface Service {
    /// Runs the operations and returns their results. Unless what it throws is in doubt, nothing has changed.
    ///
    /// @param mayWrite false for a query
    byte[] serve(ByteBuffer operations, boolean mayWrite);

    /// Gives back what the handle holds.
    void close();
}
