package io.leasehold.structures.internal.node.provider;

import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.KeptResponses;
import io.leasehold.lease.internal.ledger.Payer;
import io.leasehold.lease.internal.ledger.Pieces;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.structures.internal.protocol.call.DeclineCodec;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Keeps the last update of each lane of a client's handle, with its response. A lane reuses its array. Not thread-safe.
final class Lanes {
    private static final int LANE_BYTES = 64;
    private static final int ROUNDING_BYTES = 64;
    /// A longer response goes to the [KeptResponses]. So does a response of medium length while the Java heap is nearly full.
    private static final int REUSED_BYTES_MAX = 5 << 10;
    private static final int AMPLE_PART = 8;

    final long handle;
    /// Orders the handles of a session by their last updates.
    long lastUse;

    private final Payer caller;
    private final Charge charge;
    private final KeptResponses<Integer> longResponses;
    private @Nullable Lane[] lanes = {};

    private static final class Lane {
        long sequence;
        byte[] response = {StructureCalls.IN_DOUBT};
        int length = 1;
        boolean hasLongResponse;
    }

    Lanes(long handle, Payer caller, String structure) {
        this.handle = handle;
        this.caller = caller;
        charge = caller.charge(Purpose.BOOKKEEPING, "");
        longResponses = new KeptResponses<>(caller, structure);
    }

    /// Runs the update in `request`, unless its lane has seen it, and appends its response.
    void once(int number, long sequence, ByteBuffer request, boolean mayWrite, ServedStructure structure, GrowingBuffer response) {
        if (number >= lanes.length) {
            lanes = Arrays.copyOf(lanes, number + 1);
        }
        Lane lane = lanes[number];
        if (lane != null && sequence < lane.sequence) {
            response.room(1).put(StructureCalls.IN_DOUBT);
        } else if (lane != null && sequence == lane.sequence) {
            byte[] kept = longResponses.find(number, sequence);
            int length = kept != null ? kept.length : lane.length;
            response.room(length).put(kept != null ? kept : lane.response, 0, length);
        } else if (lane == null && !mayWrite) {
            // A reader gets no lane, so it cannot use up what the node keeps for writers.
            DeclineCodec.write(refusal(), response);
        } else {
            if (lane == null) {
                lane = new Lane();
                lanes[number] = lane;
                charge.add(LANE_BYTES);
            }
            int start = response.bytes().position();
            begin(lane, number, sequence);
            if (mayWrite) {
                structure.serve(request, true, handle, caller, response);
            } else {
                DeclineCodec.write(refusal(), response);
            }
            keep(lane, number, response.bytes(), start);
        }
    }

    static Declined refusal() {
        return new Declined(Declined.Reason.REFUSED, "the principal may not write it, or it is moving to another node");
    }

    private void begin(Lane lane, int number, long sequence) {
        // This is what a repetition gets if the response is not kept.
        lane.sequence = sequence;
        lane.response[0] = StructureCalls.IN_DOUBT;
        lane.length = 1;
        if (lane.hasLongResponse) {
            lane.hasLongResponse = false;
            longResponses.forget(number);
        }
    }

    private void keep(Lane lane, int number, ByteBuffer responses, int start) {
        int length = responses.position() - start;
        if (length > lane.response.length) {
            if (!mayReuse(length)) {
                lane.hasLongResponse = true;
                longResponses.keep(number, lane.sequence, Pieces.copyOf(StructureCalls.arrayOf(responses), start, length));
                return;
            }
            int rounded = Math.ceilDiv(length, ROUNDING_BYTES) * ROUNDING_BYTES;
            charge.add(rounded - lane.response.length);
            lane.response = new byte[rounded];
        }
        responses.get(start, lane.response, 0, length);
        lane.length = length;
    }

    private boolean mayReuse(int length) {
        Budget budget = caller.budget();
        return length < KeptResponses.BYTES_MIN
                || (length <= REUSED_BYTES_MAX && caller.mayStore(length) && budget.storedRoom() > budget.heapBytes() / AMPLE_PART);
    }

    void close() {
        charge.close();
        longResponses.close();
    }
}
