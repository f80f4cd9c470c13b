package io.leasehold.lease.internal.node.call;

import io.leasehold.lease.internal.protocol.MalformedMessageException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.function.BooleanSupplier;

/// The requests on an engine's stream that wait, as a `take` does for an element. The engine has not begun them. Not thread-safe.
final class HeldRequests {
    private static final int COUNT_MAX = 256;
    private static final int REQUEST_BYTES_MAX = 128;
    /// A client takes a longer silence for a broken connection.
    private static final long NANOS_MAX = 100_000_000;

    private final Deque<Held> all = new ArrayDeque<>();

    /// @param frames a copy of those of the request
    private record Held(ByteBuffer frames, long sinceNanos) {
    }

    /// Looks at a request again.
    interface Review {
        /// Returns false if the request is to wait on.
        boolean tryServe(ByteBuffer frames, long heldNanos) throws MalformedMessageException;
    }

    boolean isEmpty() {
        return all.isEmpty();
    }

    /// Keeps the frames from `start` to `end`, unless they are too many.
    @SuppressWarnings("ByteBufferBackingArray") // The buffers of calls are no slices.
    boolean tryAdd(ByteBuffer frames, int start, int end, long nowNanos) {
        return all.size() < COUNT_MAX && end - start <= REQUEST_BYTES_MAX
                && all.add(new Held(ByteBuffer.wrap(Arrays.copyOfRange(frames.array(), start, end)), nowNanos));
    }

    /// Offers the requests to `review`, the oldest first, for as long as the stream `hasRoom`. Returns whether it has offered all.
    boolean review(Review review, BooleanSupplier hasRoom, long nowNanos) throws MalformedMessageException {
        for (Iterator<Held> each = all.iterator(); each.hasNext();) {
            if (!hasRoom.getAsBoolean()) {
                return false;
            }
            Held held = each.next();
            long heldNanos = nowNanos - held.sinceNanos;
            if (review.tryServe(held.frames.clear(), heldNanos < NANOS_MAX ? heldNanos : Long.MAX_VALUE)) {
                each.remove();
            }
        }
        return true;
    }
}
