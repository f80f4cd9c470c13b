package io.leasehold.integration.internal;

import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// Logs what may happen at each request, as a warning once a minute. Thread-safe.
public final class Warnings {
    private static final System.Logger LOG = System.getLogger("io.leasehold.integration");
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final String subject;
    private final LongSupplier clock;
    private final AtomicLong lastNanos;
    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    public Warnings(String subject, LongSupplier clock) {
        this.subject = subject;
        this.clock = clock;
        lastNanos = new AtomicLong(clock.getAsLong() - PAUSE_NANOS);
    }

    /// Warns only once for each class.
    public void warnOnce(Class<?> kind, String what, RuntimeException cause) {
        LOG.log(warned.add(kind.getName()) ? Level.WARNING : Level.DEBUG, () -> subject + " " + what + ": " + cause.getMessage());
    }

    public void warn(String what, RuntimeException cause) {
        long now = clock.getAsLong();
        long last = lastNanos.get();
        boolean isDue = now - last >= PAUSE_NANOS && lastNanos.compareAndSet(last, now);
        LOG.log(isDue ? Level.WARNING : Level.DEBUG, () -> subject + " " + what + ": " + cause.getMessage());
    }
}
