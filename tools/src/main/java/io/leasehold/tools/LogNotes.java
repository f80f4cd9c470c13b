package io.leasehold.tools;

import io.leasehold.tools.display.Terminal;
import java.util.logging.Formatter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/// Prints the library's warnings as a command prints its own: in one line, without time, class or stack trace.
final class LogNotes extends Formatter {
    /// Leaves a logging configuration of the user's alone.
    static void install() {
        if (System.getProperty("java.util.logging.config.file") == null) {
            for (Handler handler : Logger.getLogger("").getHandlers()) {
                handler.setFormatter(new LogNotes());
                handler.setLevel(Level.WARNING);
                // `watch` says itself why a subscription has ended, and whether it goes on.
                handler.setFilter(entry -> !String.valueOf(entry.getLoggerName()).endsWith(".EventReader"));
            }
        }
    }

    @Override
    public String format(LogRecord entry) {
        Throwable cause = entry.getThrown();
        return "leasehold: " + Terminal.harmless(formatMessage(entry) + (cause == null ? "" : ": " + cause.getMessage())) + "\n";
    }
}
