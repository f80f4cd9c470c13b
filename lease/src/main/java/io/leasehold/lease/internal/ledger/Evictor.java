package io.leasehold.lease.internal.ledger;

import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// Evicts data in the background. It picks the purpose with the most bytes, and within that purpose the holder with the most bytes relative
/// to its [Usage]. Thread-safe.
final class Evictor {
    /// A cache serves nobody during a step.
    private static final long STEP_BYTES = 128 << 10;

    private final LongSupplier excessBytes;
    private final Executor background;
    private final LongSupplier clock;
    private final Map<Charge, Holder> holders = new ConcurrentHashMap<>();
    private final AtomicBoolean isRunning = new AtomicBoolean();

    /// @param evict gives up about so many bytes
    record Holder(Charge charge, Usage usage, LongConsumer evict) {
    }

    Evictor(LongSupplier excessBytes, Executor background, LongSupplier clock) {
        this.excessBytes = excessBytes;
        this.background = background;
        this.clock = clock;
    }

    void add(Holder holder) {
        holders.put(holder.charge, holder);
    }

    void remove(Charge charge) {
        holders.remove(charge);
    }

    boolean isRunning() {
        return isRunning.get();
    }

    void start() {
        if (!isRunning.get() && isRunning.compareAndSet(false, true)) {
            background.execute(this::run);
        }
    }

    private void run() {
        try {
            // A partition gives up nothing while it moves.
            Set<Holder> stuck = new HashSet<>();
            for (Optional<Holder> next = next(stuck); next.isPresent(); next = next(stuck)) {
                Holder holder = next.get();
                long beforeBytes = holder.charge.bytes();
                holder.evict.accept(STEP_BYTES);
                if (holder.charge.bytes() == beforeBytes) {
                    stuck.add(holder);
                }
            }
        } finally {
            isRunning.set(false);
        }
    }

    private Optional<Holder> next(Set<Holder> stuck) {
        return excessBytes.getAsLong() <= 0 ? Optional.empty() : holders.values().stream().filter(holder -> !stuck.contains(holder))
                .collect(Collectors.groupingBy(holder -> holder.charge.purpose)).values().stream()
                .max(Comparator.comparingLong(alike -> alike.stream().mapToLong(holder -> holder.charge.bytes()).sum()))
                .flatMap(alike -> Usage.greediest(alike, Holder::usage, holder -> holder.charge.bytes(), clock.getAsLong()));
    }
}
