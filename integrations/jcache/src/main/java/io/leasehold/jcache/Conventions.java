package io.leasehold.jcache;

import io.leasehold.lease.LeaseException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;

/// How the standard wants all its objects to fail, unwrap and close.
final class Conventions {
    private static final System.Logger LOG = System.getLogger(Conventions.class.getName());

    private Conventions() {
    }

    /// Runs an operation on the nodes. The cause of its failure says whether it may have taken effect.
    static <R extends @Nullable Object> R call(Supplier<R> operation) {
        try {
            return operation.get();
        } catch (LeaseException e) {
            throw new CacheException(e.getMessage(), e);
        }
    }

    static void run(Runnable operation) {
        call(() -> {
            operation.run();
            return true;
        });
    }

    static <T> T unwrap(Class<T> type, Object... candidates) {
        return Stream.of(candidates).filter(type::isInstance).map(type::cast).findFirst()
                .orElseThrow(() -> new IllegalArgumentException("cannot unwrap to " + type.getName()));
    }

    /// Closes those that can be closed, and goes on past failures.
    static void close(@Nullable Object... parts) {
        for (Object part : parts) {
            if (part instanceof AutoCloseable closeable) {
                try {
                    closeable.close();
                } catch (Exception e) {
                    LOG.log(System.Logger.Level.WARNING, "cannot close " + part, e);
                }
            }
        }
    }
}
