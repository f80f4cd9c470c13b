package io.leasehold.structures.internal.client.map.events;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeRestartedException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.protocol.map.ChangeEvent;
import io.leasehold.structures.internal.protocol.map.EventPage;
import io.leasehold.structures.internal.protocol.map.Position;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.Rejections;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Reads the event logs of a map, with a thread for each, and passes their events on one at a time. Thread-safe.
public final class EventReader {
    private static final System.Logger LOG = System.getLogger(EventReader.class.getName());
    private static final long OUTAGE_PAUSE_NANOS = 200_000_000;

    private final String name;
    private final Supplier<? extends EventSource> source;
    private final Pacing pacing;
    private final Consumer<ChangeEvent> listener;
    private final Runnable onMissed;
    /// Held while the program's code runs, and never during a request.
    private final ReentrantLock delivering = new ReentrantLock();
    /// By partition. They change only under the lock.
    private final List<Position> positions = new CopyOnWriteArrayList<>();
    private volatile boolean isClosed;
    private volatile @Nullable RuntimeException failure;

    /// Creates a follower; [#start()] must follow.
    ///
    /// @param source throws [IllegalStateException] once the handle is closed
    public EventReader(String name, Supplier<? extends EventSource> source, Pacing pacing, Consumer<ChangeEvent> listener,
            Runnable onMissed) {
        this.name = name;
        this.source = source;
        this.pacing = pacing;
        this.listener = listener;
        this.onMissed = onMissed;
    }

    /// Returns when it knows the ends of all logs.
    public void start() {
        while (positions.size() < source.get().partitions()) {
            positions.add(source.get().events(positions.size(), Position.NONE).next());
        }
        IntStream.range(0, positions.size()).forEach(this::startThread);
    }

    private void startThread(int partition) {
        Threads.listener("leasehold-events-" + name).start(() -> follow(partition));
    }

    private void follow(int partition) {
        while (isActive()) {
            try {
                if (partition >= source.get().partitions()) {
                    pacing.pause(OUTAGE_PAUSE_NANOS);
                } else if (advance(partition).remaining() == 0) {
                    source.get().awaitEvents(partition, positions.get(partition));
                }
            } catch (LeaseException e) {
                if (e instanceof NoSuchNameException || e instanceof NodeRestartedException || Rejections.isOfPolicy(e)) {
                    fail(e);
                } else {
                    LOG.log(Level.DEBUG, "the listener of '" + name + "' will try again", e);
                    pacing.pause(OUTAGE_PAUSE_NANOS);
                }
            } catch (IllegalStateException _) {
                // The program has closed the handle or its session.
                isClosed = true;
            } catch (RuntimeException e) {
                fail(e);
            }
        }
    }

    /// Reads a page, and delivers it unless another thread has been faster.
    private EventPage advance(int partition) {
        Position after = positions.get(partition);
        EventPage page = source.get().events(partition, after);
        delivering.lock();
        try {
            if (positions.get(partition).equals(after)) {
                positions.set(partition, page.next());
                page.events().forEach(event -> tell(() -> listener.accept(event)));
                if (page.isGap()) {
                    followNewPartitions();
                    tell(onMissed);
                }
            }
            return page;
        } finally {
            delivering.unlock();
        }
    }

    private void followNewPartitions() {
        while (positions.size() < source.get().partitions()) {
            positions.add(Position.NONE);
            startThread(positions.size() - 1);
        }
    }

    private void tell(Runnable callback) {
        if (isActive()) {
            run(callback);
        }
    }

    private void run(Runnable callback) {
        try {
            callback.run();
        } catch (Exception | Error e) {
            LOG.log(Level.WARNING, "the listener of '" + name + "' has thrown, and gets the next events all the same", e);
        }
    }

    private void fail(RuntimeException cause) {
        delivering.lock();
        try {
            if (isActive()) {
                failure = cause;
                LOG.log(Level.WARNING, "the listener of ''{0}'' gets no more events: {1}", name, cause.getMessage());
                run(onMissed);
            }
        } finally {
            delivering.unlock();
        }
    }

    /// Delivers the events of all changes that have completed.
    public void catchUp() {
        RuntimeException cause = failure;
        if (cause != null) {
            throw cause;
        }
        for (int i = 0; i < source.get().partitions() && isActive() && !delivering.isHeldByCurrentThread(); i++) {
            EventPage first = advance(i);
            long end = first.next().sequence() + first.remaining();
            // A rival may have moved the position within a log that the first page has found gone.
            for (EventPage page = first; isActive() && !hasReached(i, first.next().log(), end)
                    && page.next().log() == first.next().log();) {
                page = advance(i);
            }
        }
    }

    private boolean hasReached(int partition, long log, long sequence) {
        delivering.lock();
        try {
            return positions.get(partition).log() == log && positions.get(partition).sequence() >= sequence;
        } finally {
            delivering.unlock();
        }
    }

    public boolean isActive() {
        return !isClosed && failure == null;
    }

    public void close() {
        isClosed = true;
    }
}
