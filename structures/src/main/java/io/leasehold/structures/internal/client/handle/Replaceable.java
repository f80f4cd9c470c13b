package io.leasehold.structures.internal.client.handle;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeRestartedException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Opens a structure's name again when the structure is gone, for caches. Thread-safe.
///
/// @param <H> what leads to one structure
public final class Replaceable<H> {
    private static final System.Logger LOG = System.getLogger(Replaceable.class.getName());

    private final BiFunction<H, LeaseException, H> reopening;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile H current;
    private boolean isClosed;

    /// @param reopening lets go of what is gone, opens the name, and creates the structure if there is none
    public Replaceable(H first, BiFunction<H, LeaseException, H> reopening) {
        this.reopening = reopening;
        current = first;
    }

    public H current() {
        return current;
    }

    public <T extends @Nullable Object> T apply(Function<H, T> use) {
        H used = current;
        try {
            return use.apply(used);
        } catch (NoSuchNameException | NodeRestartedException e) {
            return use.apply(replace(used, e));
        }
    }

    public void run(Consumer<H> use) {
        H _ = apply(one -> {
            use.accept(one);
            return one;
        });
    }

    private H replace(H gone, LeaseException cause) {
        lock.lock();
        try {
            if (isClosed) {
                throw cause;
            }
            if (current.equals(gone)) {
                current = reopening.apply(gone, cause);
                LOG.log(System.Logger.Level.WARNING, "opened the name again, because {0}", cause.getMessage());
            }
            return current;
        } finally {
            lock.unlock();
        }
    }

    /// Returns the current one, and replaces it no more.
    public H last() {
        lock.lock();
        try {
            isClosed = true;
            return current;
        } finally {
            lock.unlock();
        }
    }
}
