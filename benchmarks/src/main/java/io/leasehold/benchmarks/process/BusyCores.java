package io.leasehold.benchmarks.process;

/// A busy loop for each processor, until it is closed.
public final class BusyCores implements AutoCloseable {
    private volatile boolean isClosed;

    /// Starts the loops.
    public static BusyCores start() {
        BusyCores busy = new BusyCores();
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            Thread.ofPlatform().daemon().name("busy").start(busy::loop);
        }
        return busy;
    }

    private BusyCores() {
    }

    private void loop() {
        while (!isClosed) {
            // A spin hint would give the core's sibling thread more time than a computation does.
        }
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
