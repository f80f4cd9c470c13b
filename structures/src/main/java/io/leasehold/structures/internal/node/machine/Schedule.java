package io.leasehold.structures.internal.node.machine;

import com.google.common.util.concurrent.Monitor;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// Keeps the queries of an object apart from the changes that they must not see. Thread-safe.
///
/// The applier announces the changes of an entry, and waits only for the running queries that conflict with one of them. Other queries go
/// on through any number of entries.
final class Schedule<O> {
    private final BiPredicate<O, O> mayRunBeside;
    private final Monitor monitor = new Monitor();
    private final Set<Reader> readers = new HashSet<>();
    /// `null` between entries.
    private @Nullable List<O> changes;
    private final Monitor.Guard isClear = monitor.newGuard(() -> readers.stream().allMatch(Reader::fits));

    /// A query or a snapshot that runs.
    final class Reader implements AutoCloseable {
        private final @Nullable O query;

        private Reader(@Nullable O query) {
            this.query = query;
        }

        /// An entry without changes lets time pass, which may change anything.
        private boolean fits() {
            if (changes == null || query == null) {
                return changes == null;
            }
            for (O change : changes) {
                if (!mayRunBeside.test(query, change)) {
                    return false;
                }
            }
            return !changes.isEmpty();
        }

        @Override
        public void close() {
            monitor.enter();
            try {
                readers.remove(this);
            } finally {
                monitor.leave();
            }
        }
    }

    /// @param mayRunBeside takes a query and a change
    Schedule(BiPredicate<O, O> mayRunBeside) {
        this.mayRunBeside = mayRunBeside;
    }

    /// Lets a query begin; returns `null` if it cannot within `wait`.
    ///
    /// @param query `null` to read all of the state
    @Nullable Reader tryRead(@Nullable O query, Duration wait) {
        Reader reader = new Reader(query);
        if (!monitor.enterWhenUninterruptibly(monitor.newGuard(reader::fits), wait)) {
            return null;
        }
        try {
            readers.add(reader);
            return reader;
        } finally {
            monitor.leave();
        }
    }

    /// Waits until the changes may run; [#endEntry] must follow, also after a failure.
    void beginEntry(List<O> all) {
        monitor.enter();
        try {
            changes = all;
            monitor.waitForUninterruptibly(isClear);
        } finally {
            monitor.leave();
        }
    }

    void endEntry() {
        monitor.enter();
        try {
            changes = null;
        } finally {
            monitor.leave();
        }
    }
}
