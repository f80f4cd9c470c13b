package io.leasehold.structures.internal.client.handle;

import io.leasehold.structures.internal.memory.Pool;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Gives each update of a handle a lane of [StructureCalls] for as long as it is in flight. Thread-safe.
final class CallLanes {
    private final Pool<Lane> free = new Pool<>(StructureCalls.LANES);
    private final Semaphore left = new Semaphore(StructureCalls.LANES);
    private final AtomicInteger made = new AtomicInteger();

    static final class Lane {
        private final int number;
        private long sequence;

        private Lane(int number) {
            this.number = number;
        }

        /// Appends the lane and the number of its next update.
        ByteBuffer stamp(ByteBuffer request) {
            return request.put((byte) number).putLong(++sequence);
        }
    }

    /// Waits for a lane; [#give] must follow.
    Lane take() {
        left.acquireUninterruptibly();
        return find();
    }

    /// Returns a lane for a thread that may wait for a second lane while it holds this one. The result is `null` unless half of the lanes
    /// stay free, so that such threads cannot deadlock.
    @Nullable Lane tryTakeSpare() {
        if (!left.tryAcquire()) {
            return null;
        }
        if (left.availablePermits() < StructureCalls.LANES / 2) {
            left.release();
            return null;
        }
        return find();
    }

    private Lane find() {
        // The permit stands for a lane that is free or not made yet, which a search may miss while others move.
        while (true) {
            Lane found = free.take();
            if (found != null) {
                return found;
            }
            int number = made.getAndUpdate(count -> Math.min(StructureCalls.LANES, count + 1));
            if (number < StructureCalls.LANES) {
                return new Lane(number);
            }
            Thread.onSpinWait();
        }
    }

    void give(Lane lane) {
        while (!free.give(lane)) {
            // There is a place for each lane, but others have moved during the search.
            Thread.onSpinWait();
        }
        left.release();
    }
}
