package io.leasehold.testsupport.rounds;

import java.io.PrintStream;
import java.time.Duration;

/// Tells on a terminal in one line, elsewhere every ten seconds, what is going on and how long it will take.
public final class Progress {
    private static final long QUIET_NANOS = 10_000_000_000L;
    private static final int COLUMNS = 110;

    private final PrintStream out;
    private final boolean isTerminal;
    private long allNanos;
    private long takenNanos;
    private long lastNanos;

    public Progress(PrintStream out) {
        this.out = out;
        isTerminal = System.console() != null && System.console().isTerminal();
    }

    /// Something that takes its time and cannot be divided.
    public void say(String what) {
        clear();
        out.println(what);
    }

    /// Steps follow that will take so long together.
    void begin(long nanos) {
        allNanos = nanos;
        takenNanos = 0;
        lastNanos = System.nanoTime();
    }

    /// The next step, which will take `nanos`.
    void step(String what, long nanos) {
        long left = Duration.ofNanos(allNanos - takenNanos).toSeconds();
        String line = "[%3d %%, %d:%02d left] %s".formatted(takenNanos / Math.max(1, allNanos / 100), left / 60, left % 60, what);
        takenNanos += nanos;
        show(line);
    }

    /// `done` of `all` parts of something are done.
    public void share(String what, long done, long all) {
        show("[%3d %%] %s".formatted(100 * done / all, what));
    }

    private void show(String line) {
        if (isTerminal) {
            out.print("\r" + fit(line));
            out.flush();
        } else if (System.nanoTime() - lastNanos >= QUIET_NANOS) {
            lastNanos = System.nanoTime();
            out.println(line);
        }
    }

    public void end() {
        clear();
    }

    private void clear() {
        if (isTerminal) {
            out.print("\r" + fit("") + "\r");
            out.flush();
        }
    }

    private static String fit(String line) {
        return line.length() > COLUMNS ? line.substring(0, COLUMNS) : line + " ".repeat(COLUMNS - line.length());
    }
}
