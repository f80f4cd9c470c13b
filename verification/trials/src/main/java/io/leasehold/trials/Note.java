package io.leasehold.trials;

import io.leasehold.testkit.history.Operation;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/// What a client tells its parent through a pipe: a note outlives whoever wrote it.
///
/// It is written in one piece that a pipe takes whole or not at all, so a client that is killed leaves no half of one.
///
/// @param event what happened
/// @param thread which thread of the client it happened to
/// @param kind of the operation
/// @param object the key, or [#FIFO], or [#JOBS]
/// @param argument the operation's first argument
/// @param second its second
/// @param result its answer
/// @param nanos when it happened, by the clock of the host
/// @param withheldNanos for how long the host had kept the client's threads from running until then
record Note(Event event, int thread, Operation.Kind kind, long object, long argument, long second, long result, long nanos,
        long withheldNanos) {
    /// The queue whose elements are taken at once.
    static final long FIFO = -1;
    /// The queue whose elements are acknowledged.
    static final long JOBS = -2;

    private static final int BYTES = 3 + 6 * Long.BYTES;
    private static final Operation.Kind[] KINDS = Operation.Kind.values();
    private static final Event[] EVENTS = Event.values();

    /// What can be told.
    enum Event {
        /// A thread has begun to work, or goes on with a new session.
        WORKS,
        /// An operation is about to begin; another such note in place of an answer corrects its arguments.
        CALLED,
        /// It was answered.
        ANSWERED,
        /// It failed and had no effect.
        REFUSED,
        /// It failed and may have had its effect.
        IN_DOUBT,
        /// All threads have ended, and everything is closed.
        RESTS
    }

    void writeTo(OutputStream out) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES);
        bytes.put((byte) event.ordinal()).put((byte) thread).put((byte) kind.ordinal());
        bytes.putLong(object).putLong(argument).putLong(second).putLong(result).putLong(nanos).putLong(withheldNanos);
        out.write(bytes.array());
    }

    /// Waits for the next note.
    ///
    /// @throws java.io.EOFException if there is none any more
    static Note readFrom(DataInputStream in) throws IOException {
        byte[] bytes = new byte[BYTES];
        in.readFully(bytes);
        ByteBuffer from = ByteBuffer.wrap(bytes);
        return new Note(EVENTS[from.get()], from.get(), KINDS[from.get()], from.getLong(), from.getLong(), from.getLong(),
                from.getLong(), from.getLong(), from.getLong());
    }
}
