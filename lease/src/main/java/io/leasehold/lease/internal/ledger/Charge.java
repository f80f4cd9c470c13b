package io.leasehold.lease.internal.ledger;

import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// What one holder has on the Java heap for one purpose. It refuses nothing: the holder asks its [Payer] first. Thread-safe.
public final class Charge implements AutoCloseable {
    final Payer payer;
    final Purpose purpose;
    final String structure;

    private final Evictor.@Nullable Holder holder;
    private volatile long bytes;
    private boolean isClosed;

    Charge(Payer payer, Purpose purpose, String structure, @Nullable LongConsumer evict) {
        this.payer = payer;
        this.purpose = purpose;
        this.structure = structure;
        holder = evict == null ? null : new Evictor.Holder(this, new Usage(payer.budget().clock()), evict);
    }

    public long bytes() {
        return bytes;
    }

    /// Counts more bytes, or fewer.
    public synchronized void add(long change) {
        set(bytes + change);
    }

    public synchronized void set(long newBytes) {
        long change = newBytes - bytes;
        if (change == 0 || isClosed || (bytes == 0 && !enter())) {
            return;
        }
        bytes = newBytes;
        if (newBytes == 0) {
            payer.ledger().remove(this);
            payer.budget().evictor().remove(this);
        }
        payer.add(purpose.kind, change);
    }

    private boolean enter() {
        isClosed = !payer.ledger().add(this);
        if (!isClosed && holder != null) {
            payer.budget().evictor().add(holder);
        }
        return !isClosed;
    }

    /// The usage of an evictable charge, which its holder keeps up to date.
    public Usage usage() {
        return Objects.requireNonNull(holder).usage();
    }

    /// Whether the holder of an evictable charge has to evict by itself for what it adds, because the eviction in the background has fallen
    /// behind or the principal is at its quota.
    public boolean mustShrink() {
        return payer.budget().isBehind() || payer.overdraws(this);
    }

    /// Gives everything back, and counts nothing from now on.
    @Override
    public synchronized void close() {
        set(0);
        isClosed = true;
    }
}
