package io.leasehold.structures.internal.provider;

import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.structures.internal.handle.StructureCalls;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The last update of each lane of a client's handle, with its response. A lane reuses its array. Not thread-safe.
final class Lanes {
    /// While the lanes of all clients keep more than this, the node declines updates.
    private static final long KEPT_BYTES_MAX = Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 8);
    /// An array is replaced if it is more than twice as long as its response, and longer than this.
    private static final int SPARE_BYTES_MAX = 8 << 10;
    private static final int ROUNDING_BYTES = 64;

    final long handle;
    private final AtomicLong keptBytes;
    private @Nullable Lane[] lanes = {};
    private boolean isClosed;

    private static final class Lane {
        long sequence;
        byte[] response = {StructureCalls.IN_DOUBT};
        int length = 1;
        int countedBytes;
    }

    /// Creates lanes that count their bytes in `keptBytes`.
    Lanes(long handle, AtomicLong keptBytes) {
        this.handle = handle;
        this.keptBytes = keptBytes;
    }

    /// Runs the update in `request`, unless its lane has seen it, and appends its response.
    void once(ByteBuffer request, boolean mayWrite, ServedStructure structure, GrowingBuffer response) {
        int number = Byte.toUnsignedInt(request.get());
        long sequence = request.getLong();
        if (number >= lanes.length) {
            lanes = Arrays.copyOf(lanes, number + 1);
        }
        Lane lane = lanes[number];
        if (lane != null && sequence < lane.sequence) {
            response.room(1).put(StructureCalls.IN_DOUBT);
        } else if (lane != null && sequence == lane.sequence) {
            response.room(lane.length).put(lane.response, 0, lane.length);
        } else if (lane == null && !mayWrite) {
            // A reader gets no lane, so it cannot use up what the node keeps for writers.
            response.room(1).put(StructureCalls.DECLINED);
        } else {
            lane = lane == null ? new Lane() : lane;
            lanes[number] = lane;
            run(lane, sequence, request, mayWrite, structure, response);
        }
    }

    private void run(Lane lane, long sequence, ByteBuffer request, boolean mayWrite, ServedStructure structure, GrowingBuffer response) {
        int start = response.bytes().position();
        // This is what a repetition gets if the response cannot be kept.
        lane.sequence = sequence;
        lane.response[0] = StructureCalls.IN_DOUBT;
        lane.length = 1;
        if (mayWrite && keptBytes.get() <= KEPT_BYTES_MAX) {
            structure.serve(request, true, response);
        } else {
            response.room(1).put(StructureCalls.DECLINED);
        }
        int length = response.bytes().position() - start;
        if (!isClosed && (length > lane.response.length || lane.response.length > Math.max(SPARE_BYTES_MAX, 2 * length))) {
            lane.response = new byte[Math.ceilDiv(length, ROUNDING_BYTES) * ROUNDING_BYTES];
            keptBytes.addAndGet((long) lane.response.length - lane.countedBytes);
            lane.countedBytes = lane.response.length;
        }
        if (!isClosed) {
            response.bytes().get(start, lane.response, 0, length);
            lane.length = length;
        }
    }

    void close() {
        isClosed = true;
        for (Lane lane : lanes) {
            if (lane != null) {
                keptBytes.addAndGet(-lane.countedBytes);
            }
        }
    }
}
