package io.leasehold.structures.internal.client.handle;

import com.google.common.base.Throwables;
import java.util.ArrayList;
import java.util.List;

/// Closes several things, each whatever has become of those before it.
public final class Closing {
    private Closing() {
    }

    /// Throws the first failure, which suppresses the others.
    public static void all(List<AutoCloseable> steps) {
        List<Throwable> failures = new ArrayList<>();
        for (AutoCloseable step : steps) {
            try {
                step.close();
            } catch (Exception | Error e) {
                failures.add(e);
            }
        }
        if (!failures.isEmpty()) {
            failures.stream().skip(1).forEach(failures.getFirst()::addSuppressed);
            Throwables.throwIfUnchecked(failures.getFirst());
            throw new IllegalStateException(failures.getFirst());
        }
    }
}
