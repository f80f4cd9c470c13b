package io.leasehold.trials;

import io.leasehold.testkit.history.Operation;
import io.leasehold.trials.Note.Event;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// What one client process has noted, as operations; kept by the parent. Thread-safe.
final class Diary {
    private final int client;
    private final Disturbances disturbances;
    private final List<Operation> operations = new ArrayList<>();
    private final @Nullable Note[] underWay = new Note[Labour.THREADS];
    /// When each thread has begun to wait for its next answer.
    private final @Nullable Note[] waits = new Note[Labour.THREADS];
    private final CountDownLatch closed = new CountDownLatch(1);
    private long answers;
    private long longestStallNanos;
    private boolean works;
    private boolean rests = true;

    /// @param disturbances of this client and of its node, for which a stall is not counted
    Diary(int client, Disturbances disturbances) {
        this.client = client;
        this.disturbances = disturbances;
    }

    /// The client is about to be told to work: from now on it rests only when it has said so, however late it begins.
    synchronized void expectWork() {
        works = false;
        rests = false;
    }

    /// Reads until the pipe ends, with its writer.
    void read(InputStream pipe) {
        try (DataInputStream in = new DataInputStream(pipe)) {
            while (true) {
                take(Note.readFrom(in));
            }
        } catch (EOFException e) {
            closed.countDown();
        } catch (IOException e) {
            throw new java.io.UncheckedIOException("client " + client + " cannot be heard", e);
        }
    }

    private synchronized void take(Note note) {
        int thread = note.thread();
        switch (note.event()) {
            case RESTS -> {
                works = false;
                rests = true;
                Arrays.fill(waits, null);
            }
            case WORKS -> works = true;
            case CALLED -> {
                // Across failures and new sessions: to the user it is one wait.
                waits[thread] = waits[thread] == null ? note : waits[thread];
                Note before = underWay[thread];
                underWay[thread] = before == null ? note : corrected(before, note);
            }
            default -> ended(note);
        }
    }

    private static Note corrected(Note before, Note note) {
        return new Note(Event.CALLED, before.thread(), before.kind(), before.object(), note.argument(), note.second(),
                Operation.NONE, before.nanos(), before.withheldNanos());
    }

    private void ended(Note end) {
        Note call = underWay[end.thread()];
        underWay[end.thread()] = null;
        if (call == null) {
            throw new IllegalStateException("client " + client + " ended what it had not begun: " + end);
        }
        if (end.event() == Event.REFUSED) {
            return;
        }
        boolean isAnswer = end.event() == Event.ANSWERED;
        operations.add(operation(call, end.result(), isAnswer ? end.nanos() : Long.MAX_VALUE));
        if (isAnswer) {
            answers++;
            Note begin = Objects.requireNonNull(waits[end.thread()]);
            waits[end.thread()] = null;
            long withheld = end.withheldNanos() - begin.withheldNanos();
            long stall = disturbances.undisturbed(client, begin.nanos(), end.nanos()) - withheld;
            longestStallNanos = Math.max(longestStallNanos, stall / Math.max(1, disturbances.struck()));
        }
    }

    private Operation operation(Note call, long result, long returnedNanos) {
        return new Operation(client, call.kind(), Long.toString(call.object()), call.argument(), call.second(), result,
                call.nanos(), returnedNanos);
    }

    /// Waits until the process's pipe is empty; it has ended.
    ///
    /// @return whether that came to be within 10 s
    boolean awaitEnd() throws InterruptedException {
        return closed.await(10, TimeUnit.SECONDS);
    }

    /// Whether all threads have ended.
    synchronized boolean rests() {
        return rests;
    }

    /// Whether a thread has begun since the client was told to.
    synchronized boolean works() {
        return works;
    }

    /// How many operations were answered.
    synchronized long answers() {
        return answers;
    }

    /// Whether no thread waits for an answer since before `nanos`.
    synchronized boolean hasGoneOnSince(long nanos) {
        return Arrays.stream(waits).allMatch(wait -> wait == null || wait.nanos() - nanos >= 0);
    }

    /// The longest time without an answer in which neither this client nor the node was disturbed, for each who was struck meanwhile.
    synchronized long longestStallNanos() {
        return longestStallNanos;
    }

    /// Takes out all operations; those under way never return if the client has ended.
    synchronized List<Operation> takeOperations() {
        List<Operation> taken = new ArrayList<>(operations);
        for (Note call : underWay) {
            if (call != null) {
                taken.add(operation(call, Operation.NONE, Long.MAX_VALUE));
            }
        }
        operations.clear();
        Arrays.fill(underWay, null);
        return taken;
    }
}
