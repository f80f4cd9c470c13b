package io.leasehold.structures.internal.client.handle;

import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.internal.client.memory.LeasedMemory;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// Holds what differs between the releases of a node in any call. An attachment chooses its dialect once. Thread-safe.
public interface CallDialect {
    /// The client probes a node before an update if that has been silent for so long.
    long silenceNanosMax();

    /// Whether the caller of an attempt may [leave it][CallLink#begin] to another thread.
    boolean hasBriefCalls();

    /// Opens a handle if such a call needs one, and returns whether the call can be made.
    boolean isReady(CallRoute route, boolean writes);

    /// Comes before the node opens a handle.
    default void prepareOpen(LeasedMemory memory) {
    }

    /// Throws if it is known that the principal may not write.
    void prepareUpdate(LeasedMemory memory);

    /// Makes the [attempts][CallRoute#attempt] of one call, and ends as [CallLink#call] does.
    @Nullable ByteBuffer call(CallRoute route, ByteBuffer request, byte type, boolean waitsForMemory);

    /// Throws the reason, if there is a lasting one, after a call that has returned `null`.
    default void explainDecline(LeasedMemory memory) {
    }

    /// Chooses the dialect of an attachment.
    interface Choice {
        /// Returns `null` if the attachment is to make no calls.
        @Nullable CallDialect of(ResidentCaller node);
    }
}
