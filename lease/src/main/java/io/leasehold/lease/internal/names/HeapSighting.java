package io.leasehold.lease.internal.names;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Keeps what a node has told of a heap when a client opened it. Thread-safe.
///
/// @param <H> the client's handle of a heap
public final class HeapSighting<H> {

    /// The node keeps a promise for about 30 s, and the first call with a lapsed one would be in vain.
    private static final long PROMISE_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final MemorySegment root;
    private final long nodeWord;
    private final boolean isServed;
    private final AtomicLong handle;
    private final List<H> pieces;
    private final LongSupplier clock;
    private final long seenNanos;

    /// @param handle the number that the engine has promised, or 0
    public HeapSighting(MemorySegment root, long nodeWord, long handle, List<H> pieces, LongSupplier clock) {
        this.root = root;
        this.nodeWord = nodeWord;
        isServed = handle != 0;
        this.handle = new AtomicLong(handle);
        this.pieces = pieces;
        this.clock = clock;
        seenNanos = clock.getAsLong();
    }

    /// The start of the root, which the caller must not change; `null` if its creator had not finished it.
    public @Nullable MemorySegment root() {
        return root.get(ValueLayout.JAVA_LONG, 0) == 0 ? null : root;
    }

    /// The word of the heap's own node in the [trailer][Inquiry#trailerBytes].
    public long nodeWord() {
        return nodeWord;
    }

    /// Whether the node's engine has admitted the session.
    public boolean isServed() {
        return isServed;
    }

    /// Returns once the number of a handle that the engine opens at its first use, and else 0.
    public long takeHandle() {
        return clock.getAsLong() - seenNanos < PROMISE_NANOS ? handle.getAndSet(0) : 0;
    }

    /// The [pieces][ReservedNames#piece] of the heap that the same lookup has seen, at any node.
    public List<H> pieces() {
        return pieces;
    }
}
