package io.leasehold.structures.internal.client.map.load;

import io.leasehold.lease.internal.resident.RenewalMark;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.async.HoldTimer;
import io.leasehold.structures.internal.protocol.map.KeyCall;
import io.leasehold.structures.internal.protocol.map.ManagedCallCodes;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/// Renews the claims of a handle's loaders together, for as long as there are any and it is open. Thread-safe.
final class Renewer {
    private final CacheCalls<?, ?> calls;
    /// The loads that have claims, each with a test of whether its claim should still be renewed.
    private final Map<Flight, BooleanSupplier> claimed = new ConcurrentHashMap<>();
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    Renewer(CacheCalls<?, ?> calls) {
        this.calls = calls;
    }

    void add(Flight flight) {
        addWhile(flight, () -> true);
    }

    void addWhile(Flight flight, BooleanSupplier isWanted) {
        claimed.put(flight, isWanted);
        schedule();
    }

    void remove(Flight flight) {
        claimed.remove(flight);
    }

    private void schedule() {
        if (!claimed.isEmpty() && isScheduled.compareAndSet(false, true)) {
            Future<?> _ = HoldTimer.after(ManagedCallCodes.CLAIM_NANOS / 3, () -> Threads.upkeep("leasehold-load").start(this::renew));
        }
    }

    private void renew() {
        try {
            claimed.values().removeIf(isWanted -> !isWanted.getAsBoolean());
            boolean isOpen = RenewalMark.run(() -> calls.tell(claimed.keySet().stream()
                    .map(flight -> new KeyCall(ManagedCallCodes.RENEW, flight.token, flight.key.bytes().array())).toList()));
            if (!isOpen) {
                claimed.clear();
            }
        } finally {
            isScheduled.set(false);
            schedule();
        }
    }
}
