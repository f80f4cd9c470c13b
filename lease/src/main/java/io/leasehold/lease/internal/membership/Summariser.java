package io.leasehold.lease.internal.membership;

import io.leasehold.rdma.Rendezvous;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// A node's part in the role of polling every entry of a large cluster on behalf of all, and publishing a [Summary]. Not thread-safe.
///
/// A node takes the role when the [SummaryHeader] is missing or has stood still, and gives it up when it finds the header of another node.
/// Of several that take it at once, the last writer stays. The summary is only a hint, so the role needs no stronger election.
public final class Summariser {
    static final long TAKEOVER_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Rendezvous registry;
    private final long epoch;
    private final LongSupplier clock;
    private @Nullable SummaryHeader seen;
    private long seenSinceNanos;
    /// `null` unless this node has the role.
    private @Nullable RegistryView view;
    /// The header that this node found when it took the role.
    private @Nullable SummaryHeader replaced;
    private long polls;

    /// @param epoch that of this node
    public Summariser(Rendezvous registry, long epoch, LongSupplier clock) {
        this.registry = registry;
        this.epoch = epoch;
        this.clock = clock;
    }

    /// Reads the header, and takes the role if it is vacant.
    ///
    /// @return `null` unless the header has changed since the last call
    public @Nullable SummaryHeader watch() {
        SummaryHeader found = SummaryHeader.decode(registry.lookup(SummaryHeader.NAME));
        if (found != null && !found.equals(seen)) {
            seen = found;
            seenSinceNanos = clock.getAsLong();
            return found;
        }
        if (view == null && (found == null || clock.getAsLong() - seenSinceNanos >= TAKEOVER_NANOS)) {
            view = new RegistryView(registry, clock);
            replaced = found;
        }
        return null;
    }

    public boolean hasRole() {
        return view != null;
    }

    /// How long to wait before the next [#poll()]; [Long#MAX_VALUE] without the role.
    public long pauseNanos() {
        return view == null ? Long.MAX_VALUE : view.pauseNanos();
    }

    /// Polls all entries and publishes the result, if this node has the role.
    public void poll() {
        RegistryView own = view;
        if (own == null) {
            return;
        }
        Map<String, byte[]> found = registry.lookupAll(List.of(SummaryHeader.NAME, Summary.NAME, Registration.INDEX));
        SummaryHeader header = SummaryHeader.decode(found.get(SummaryHeader.NAME));
        if (header != null && header.author() != epoch && !header.equals(replaced)) {
            view = null;
            return;
        }
        // The entry of a dead node lingers, and would pass for a live one with each new summariser.
        Summary inherited = own.members().isEmpty() ? Summary.decode(found.get(Summary.NAME)) : null;
        own.pollEntries(found.get(Registration.INDEX));
        if (inherited != null) {
            own.follow(inherited);
        }
        byte[] summary = Summary.of(own.members()).encode();
        if (!Arrays.equals(summary, found.get(Summary.NAME))) {
            registry.publish(Summary.NAME, summary);
        }
        registry.publish(SummaryHeader.NAME, new SummaryHeader(epoch, ++polls, SummaryHeader.fingerprint(summary),
                SummaryHeader.fingerprint(found.get(Registration.INDEX))).encode());
    }
}
