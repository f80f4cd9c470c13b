package io.leasehold.trials;

import com.google.common.base.Splitter;
import io.leasehold.testkit.history.Operation;
import io.leasehold.trials.driver.CallHistory;
import io.leasehold.trials.driver.CallState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// What one client process has noted, as operations; kept by the parent. Thread-safe.
final class Diary {
    /// The line that says that a thread has begun to work, or goes on with a new session.
    static final String WORKS = "works";
    /// The line that says that all threads have ended, and everything is closed.
    static final String RESTS = "rests";

    private final int client;
    private final Disturbances disturbances;
    private final CallHistory history;
    /// When each thread has begun to wait for its next answer.
    private final Map<Integer, Wait> waits = new HashMap<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    private long longestStallNanos;
    private boolean works;
    private boolean rests = true;

    private record Wait(long nanos, long withheldNanos) {
    }

    /// @param disturbances of this client and of its node, for which a stall is not counted
    /// @param history gets its calls
    Diary(int client, Disturbances disturbances, CallHistory history) {
        this.history = history;
        this.client = client;
        this.disturbances = disturbances;
    }

    /// The client is about to be told to work: from now on it rests only when it has said so, however late it begins.
    synchronized void expectWork() {
        works = false;
        rests = false;
    }

    /// The line for a call.
    ///
    /// @param withheldNanos for how long the host had kept the client's threads from running until then
    static String line(CallState state, long withheldNanos) {
        return String.join(" ", Long.toString(withheldNanos), state.line());
    }

    /// Reads until the pipe ends, with its writer.
    void read(Stream<String> pipe) {
        pipe.forEach(this::take);
        closed.countDown();
    }

    private synchronized void take(String line) {
        List<String> parts = Splitter.on(' ').limit(2).splitToList(line);
        switch (line) {
            case RESTS -> {
                works = false;
                rests = true;
                waits.clear();
            }
            case WORKS -> works = true;
            default -> take(CallState.parse(parts.getLast()), Long.parseLong(parts.getFirst()));
        }
    }

    private void take(CallState state, long withheldNanos) {
        history.add(state);
        Operation call = state.call();
        if (call.isPending()) {
            // Across failures and new sessions: to the user it is one wait.
            waits.putIfAbsent(call.client(), new Wait(call.invokedNanos(), withheldNanos));
        } else {
            Wait begin = Objects.requireNonNull(waits.remove(call.client()), "a client ended what it had not begun");
            long stall = disturbances.undisturbed(client, begin.nanos(), call.returnedNanos()) - (withheldNanos - begin.withheldNanos());
            longestStallNanos = Math.max(longestStallNanos, stall / Math.max(1, disturbances.struck()));
        }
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

    /// Whether no thread waits for an answer since before `nanos`.
    synchronized boolean hasGoneOnSince(long nanos) {
        return waits.values().stream().allMatch(wait -> wait.nanos() - nanos >= 0);
    }

    /// The longest time without an answer in which neither this client nor the node was disturbed, for each who was struck meanwhile.
    synchronized long longestStallNanos() {
        return longestStallNanos;
    }
}
