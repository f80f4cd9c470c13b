package io.leasehold.lease.internal.ledger;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Long responses that wait for retries, one for each lane. They make way when the heap is short, the oldest first. A retry that comes
/// after that learns only that its operation may have taken effect, and does not run again. Thread-safe.
///
/// @param <L> names a lane
public final class KeptResponses<L> implements AutoCloseable {
    /// A shorter response stays with its lane.
    public static final int BYTES_MIN = 256;

    private static final int ENTRY_BYTES = 112;

    private final Charge charge;
    private final SequencedMap<L, Kept> byLane = new LinkedHashMap<>();
    private boolean isClosed;

    private record Kept(long sequence, Pieces response) {
    }

    public KeptResponses(Payer payer, String structure) {
        charge = payer.evictable(Purpose.RESPONSES, structure, this::evict);
    }

    /// Keeps a response, which must not change, in place of the lane's last.
    public void keep(L lane, long sequence, byte[] response) {
        keep(lane, sequence, Pieces.of(response));
    }

    public synchronized void keep(L lane, long sequence, Pieces response) {
        if (isClosed) {
            return;
        }
        charge.usage().note();
        Kept kept = new Kept(sequence, response);
        charge.add(bytesOf(kept) - bytesOf(byLane.putLast(lane, kept)));
        if (charge.mustShrink()) {
            evict(bytesOf(kept));
        }
    }

    /// `null` if the response has made way, or the lane has a later one.
    public byte @Nullable [] find(L lane, long sequence) {
        Kept kept;
        synchronized (this) {
            kept = byLane.get(lane);
        }
        return kept == null || kept.sequence != sequence ? null : kept.response.joined();
    }

    public synchronized void forget(L lane) {
        charge.add(-bytesOf(byLane.remove(lane)));
    }

    private synchronized void evict(long bytes) {
        for (long goal = charge.bytes() - bytes; charge.bytes() > goal && !byLane.isEmpty();) {
            forget(byLane.firstEntry().getKey());
        }
    }

    private static long bytesOf(@Nullable Kept kept) {
        return kept == null ? 0 : (long) ENTRY_BYTES + kept.response.length();
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        byLane.clear();
        charge.close();
    }
}
