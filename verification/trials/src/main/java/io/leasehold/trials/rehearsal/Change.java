package io.leasehold.trials.rehearsal;

import io.leasehold.lease.LeaseException;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One write, and what its caller has learnt of it. Thread-safe.
final class Change {
    final Span span;
    /// The user that has made it.
    final int author;
    private volatile boolean isRefused;

    /// Wraps a failure after which the write may still take effect, whatever that says.
    static final class InDoubt extends RuntimeException {
        private static final long serialVersionUID = 1;

        InDoubt(LeaseException cause) {
            super(cause);
        }
    }

    Change(int author) {
        this(author, new Span());
    }

    /// One that a history has recorded. It is in doubt unless its span has ended.
    Change(int author, Span span) {
        this.author = author;
        this.span = span;
    }

    boolean mayHaveHappened() {
        return !isRefused;
    }

    boolean isAcknowledged() {
        return span.end() != Span.NEVER;
    }

    void refuse() {
        isRefused = true;
    }

    /// Runs the write. It stays in doubt if that throws, unless the exception says that it has had no effect.
    <R extends @Nullable Object> R run(Supplier<R> write, Predicate<R> hasHappened) {
        R result;
        try {
            result = write.get();
        } catch (InDoubt e) {
            throw (LeaseException) Objects.requireNonNull(e.getCause());
        } catch (RuntimeException e) {
            RuntimeException cause = RehearsedStructure.unwrap(e);
            isRefused = cause instanceof LeaseException failure ? failure.effect() == LeaseException.Effect.NONE
                    : cause instanceof IllegalArgumentException;
            throw cause;
        }
        if (hasHappened.test(result)) {
            span.finish();
        } else {
            refuse();
        }
        return result;
    }

    void run(Runnable write) {
        boolean _ = run(() -> {
            write.run();
            return true;
        }, _ -> true);
    }

    @Override
    public String toString() {
        return "user " + author + ", " + span + (isRefused ? ", without effect" : "");
    }
}
