package io.leasehold.structures.internal.client.handle;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// A call on which the node works while the thread that has sent it goes on. Only a query may go without [#results].
public interface SentCall {
    /// Waits for the outcome, once.
    ///
    /// @param insists false for a caller that has failed already, and must not spend another timeout on repeating the call
    @Nullable ByteBuffer results(boolean insists);
}
