package io.leasehold.trials;

import io.leasehold.testkit.Stalls;
import io.leasehold.testkit.history.Operation;
import io.leasehold.trials.Note.Event;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/// Where a client writes down what it is about to do and what came of it. Thread-safe: threads have different numbers.
final class Notebook {
    private static final long NONE = Operation.NONE;

    private final OutputStream out;
    private final Stalls stalls;

    /// An operation that has begun.
    final class Page {
        private final int thread;
        private final Operation.Kind kind;
        private final long object;

        private Page(int thread, Operation.Kind kind, long object) {
            this.thread = thread;
            this.kind = kind;
            this.object = object;
        }

        void called(long argument, long second) {
            write(Event.CALLED, thread, kind, object, argument, second, NONE);
        }

        void answered(long result) {
            write(Event.ANSWERED, thread, kind, object, NONE, NONE, result);
        }

        void failed(boolean mayHaveHadItsEffect) {
            write(mayHaveHadItsEffect ? Event.IN_DOUBT : Event.REFUSED, thread, kind, object, NONE, NONE, NONE);
        }
    }

    /// @param out the pipe, without a buffer
    Notebook(OutputStream out, Stalls stalls) {
        this.out = out;
        this.stalls = stalls;
    }

    /// Writes down that an operation begins.
    Page call(int thread, Operation.Kind kind, long object, long argument, long second) {
        Page page = new Page(thread, kind, object);
        page.called(argument, second);
        return page;
    }

    void works(int thread) {
        write(Event.WORKS, thread, Operation.Kind.GET, 0, NONE, NONE, NONE);
    }

    void rests() {
        write(Event.RESTS, 0, Operation.Kind.GET, 0, NONE, NONE, NONE);
    }

    private void write(Event event, int thread, Operation.Kind kind, long object, long argument, long second, long result) {
        try {
            new Note(event, thread, kind, object, argument, second, result, System.nanoTime(), stalls.totalNanos()).writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException("the parent is gone", e);
        }
    }
}
