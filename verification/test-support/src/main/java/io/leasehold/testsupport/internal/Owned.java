package io.leasehold.testsupport.internal;

import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;

/// Holds what a test has opened, and closes it in the reverse order. Thread-safe.
public final class Owned implements AutoCloseable {
    private final Deque<AutoCloseable> resources = new ConcurrentLinkedDeque<>();

    /// Begins with nothing to close.
    public Owned() {
    }

    public <T extends AutoCloseable> T add(T resource) {
        resources.push(resource);
        return resource;
    }

    /// Closes the others too if one fails, so that a failed test leaves no node running.
    @Override
    public void close() {
        AssertionError failure = null;
        for (AutoCloseable resource = resources.poll(); resource != null; resource = resources.poll()) {
            try {
                resource.close();
            } catch (Exception e) {
                if (failure == null) {
                    failure = new AssertionError("could not close " + resource, e);
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
