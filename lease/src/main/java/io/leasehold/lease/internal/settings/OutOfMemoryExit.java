package io.leasehold.lease.internal.settings;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Ends the process of a node when a thread dies of an [OutOfMemoryError] or logs one. Any thread may have lost a step to it, so the node
/// cannot be trusted to go on. The JVM's `ExitOnOutOfMemoryError` misses a lack of threads or of native memory.
public final class OutOfMemoryExit extends Handler {
    /// The status that the JVM's own option has.
    private static final int STATUS = 3;
    private static final int CAUSES_MAX = 16;

    // There may be no memory for these later.
    private final byte[] words = "leasehold node: OutOfMemoryError; the process ends\n".getBytes(StandardCharsets.UTF_8);
    private final Runtime runtime = Runtime.getRuntime();
    private final PrintStream err = System.err;

    private OutOfMemoryExit() {
    }

    public static void install() {
        OutOfMemoryExit exit = new OutOfMemoryExit();
        Logger.getLogger("").addHandler(exit);
        Thread.UncaughtExceptionHandler earlier = Thread.getDefaultUncaughtExceptionHandler();
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            exit.endIfCause(failure);
            if (earlier != null) {
                earlier.uncaughtException(thread, failure);
            } else {
                exit.err.print("Exception in thread \"" + thread.getName() + "\" ");
                failure.printStackTrace(exit.err);
            }
        });
    }

    @Override
    public void publish(LogRecord record) {
        endIfCause(record.getThrown());
    }

    private void endIfCause(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < CAUSES_MAX; i++, cause = cause.getCause()) {
            if (cause instanceof OutOfMemoryError) {
                try {
                    err.write(words, 0, words.length);
                    cause.printStackTrace(err);
                } finally {
                    runtime.halt(STATUS);
                }
            }
        }
    }

    @Override
    public void flush() {
    }

    @Override
    public void close() {
    }
}
