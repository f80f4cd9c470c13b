package io.leasehold.structures.internal.handle;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeRestartedException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Opens a structure's name again when the structure is gone, for caches. Thread-safe.
///
/// @param <E> the engine
public final class Recreating<E extends Engine<E>> implements Calls<E> {
    private static final System.Logger LOG = System.getLogger(Recreating.class.getName());

    private final Supplier<Handle<E>> opening;
    private final Consumer<Handle<E>> discarding;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile Handle<E> current;
    private boolean isClosed;

    /// @param opening opens the name, and creates the structure if there is none
    /// @param discarding destroys what is left of a structure that has lost a node
    public Recreating(Handle<E> first, Supplier<Handle<E>> opening, Consumer<Handle<E>> discarding) {
        this.opening = opening;
        this.discarding = discarding;
        current = first;
    }

    @Override
    public <A, T extends @Nullable Object> T call(A argument, BiFunction<E, A, T> step) {
        return onHandle(handle -> handle.call(argument, step));
    }

    @Override
    public <T extends @Nullable Object> T onHandle(Function<Handle<E>, T> use) {
        Handle<E> used = current;
        try {
            return use.apply(used);
        } catch (NoSuchNameException | NodeRestartedException e) {
            return use.apply(replace(used, e));
        }
    }

    private Handle<E> replace(Handle<E> gone, LeaseException cause) {
        lock.lock();
        try {
            if (isClosed) {
                throw cause;
            }
            if (current.equals(gone)) {
                if (cause instanceof NodeRestartedException) {
                    discarding.accept(gone);
                }
                current = opening.get();
                gone.abandon();
                LOG.log(System.Logger.Level.WARNING, "opened the name again, because {0}", cause.getMessage());
            }
            return current;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public Handle<E> handle() {
        return current;
    }

    @Override
    public void close() {
        lock.lock();
        try {
            isClosed = true;
        } finally {
            lock.unlock();
        }
        current.close();
    }
}
