package io.leasehold.replication.raft;

import com.google.common.base.Throwables;
import java.io.InterruptedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.apache.ratis.protocol.exceptions.AlreadyClosedException;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.jspecify.annotations.Nullable;

/// Passes Ratis's real errors on, at a limited rate. Ratis also logs each step, and a stack trace for each message that meets a dead or
/// stopping node. Thread-safe.
final class RatisWarnings extends Handler {
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final List<Class<? extends Throwable>> ROUTINE = List.of(Transport.Undelivered.class, ServerNotReadyException.class,
            GroupMismatchException.class, AlreadyClosedException.class, NotLeaderException.class, InterruptedException.class,
            InterruptedIOException.class, ClosedByInterruptException.class, RejectedExecutionException.class, CancellationException.class);
    // The JDK forgets the level of a logger that nobody refers to.
    private static final Logger RATIS = Logger.getLogger("org.apache.ratis");

    private final Consumer<String> out;
    /// By the name of the logger. Guarded by this.
    private final Map<String, Shown> shown = new HashMap<>();

    private record Shown(Instant time, long heldBackSince) {
    }

    RatisWarnings(Consumer<String> out) {
        this.out = out;
    }

    /// Takes effect unless the program has set a level for Ratis.
    static synchronized void install() {
        if (RATIS.getLevel() == null) {
            System.Logger log = System.getLogger(RatisWarnings.class.getName());
            RATIS.setLevel(Level.WARNING);
            RATIS.setUseParentHandlers(false);
            RATIS.addHandler(new RatisWarnings(line -> log.log(System.Logger.Level.WARNING, line)));
        }
    }

    @Override
    public synchronized void publish(LogRecord record) {
        Throwable thrown = record.getThrown();
        if (thrown != null && Throwables.getCausalChain(thrown).stream().anyMatch(OutOfMemoryError.class::isInstance)) {
            // The process of a node ends on that.
            Logger.getLogger("").log(record);
        }
        if (thrown == null ? record.getLevel().intValue() < Level.SEVERE.intValue() : isRoutine(thrown) || wasReplaced(record)) {
            return;
        }
        Shown last = shown.get(record.getLoggerName());
        if (last != null && Duration.between(last.time, record.getInstant()).abs().compareTo(INTERVAL) < 0) {
            shown.put(record.getLoggerName(), new Shown(last.time, last.heldBackSince + 1));
            return;
        }
        shown.put(record.getLoggerName(), new Shown(record.getInstant(), 0));
        out.accept("Ratis: " + record.getMessage() + describe(thrown)
                + (last == null || last.heldBackSince == 0 ? "" : " (and " + last.heldBackSince + " more since the last)"));
    }

    private static boolean isRoutine(Throwable thrown) {
        return Throwables.getCausalChain(thrown).stream().anyMatch(cause -> ROUTINE.stream().anyMatch(type -> type.isInstance(cause)));
    }

    /// Whether a newer snapshot has replaced one that Ratis was about to send. The [Scrubber] reports one that is missing for good.
    private static boolean wasReplaced(LogRecord record) {
        return Throwables.getRootCause(record.getThrown()) instanceof NoSuchFileException
                && String.valueOf(record.getMessage()).contains("Failed to installSnapshot");
    }

    private static String describe(@Nullable Throwable thrown) {
        return thrown == null ? "" : ": " + Throwables.getRootCause(thrown);
    }

    @Override
    public void flush() {
    }

    @Override
    public void close() {
    }
}
