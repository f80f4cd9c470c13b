package io.leasehold.structures.internal.client.map.load;

import io.leasehold.lease.internal.resident.Renewing;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.async.HoldTimer;
import io.leasehold.structures.internal.protocol.map.KeyCall;
import io.leasehold.structures.internal.protocol.map.ManagedProtocol;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;

/// Renews the claims of a handle's loaders together, for as long as there are any. Thread-safe.
final class Renewer {
    private final CacheCalls<?, ?> calls;
    private final Set<Flight> claimed = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    Renewer(CacheCalls<?, ?> calls) {
        this.calls = calls;
    }

    void add(Flight flight) {
        claimed.add(flight);
        schedule();
    }

    void remove(Flight flight) {
        claimed.remove(flight);
    }

    private void schedule() {
        if (!claimed.isEmpty() && isScheduled.compareAndSet(false, true)) {
            Future<?> _ = HoldTimer.after(ManagedProtocol.CLAIM_NANOS / 3, () -> Threads.upkeep("leasehold-load").start(this::renew));
        }
    }

    private void renew() {
        try {
            boolean _ = Renewing.run(() -> {
                calls.tell(claimed.stream().map(flight -> new KeyCall(ManagedProtocol.RENEW, flight.token, flight.key.bytes().array()))
                        .toList());
                return true;
            });
        } finally {
            isScheduled.set(false);
            schedule();
        }
    }
}
