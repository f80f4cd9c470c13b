package io.leasehold.trials.soak;

import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The checker's end of a [SoakClientMain]. Thread-safe, with one operation in flight for each of the client's threads.
final class ClientProcess implements AutoCloseable {
    private static final Response DIED = new Response(Response.Outcome.UNKNOWN, "");

    private final String name;
    private final Child child;
    private final Tally tally;
    private final List<BlockingQueue<Response>> responses = Stream.<BlockingQueue<Response>>generate(LinkedBlockingQueue::new)
            .limit(Plan.THREADS).toList();
    private volatile boolean isReady;
    private volatile boolean isKilled;
    private volatile boolean hasEnded;

    ClientProcess(int number, String node, Link link, boolean losesWrites, Tally tally) throws IOException {
        this.tally = tally;
        name = "client " + number + " (" + link + ")";
        child = Child.start(SoakClientMain.class, node, link, losesWrites);
        Thread.ofPlatform().daemon().name("soak-responses-" + number).start(this::readResponses);
    }

    private void readResponses() {
        try (BufferedReader output = child.output()) {
            output.lines().forEach(this::dispatch);
            throw new IOException("its output ended");
        } catch (IOException | RuntimeException e) {
            // A kill may cut the last line short.
            if (!isKilled) {
                tally.find(name + " stopped responding: " + e + "; " + child.describe());
            }
        } finally {
            hasEnded = true;
            responses.forEach(queue -> queue.add(DIED));
        }
    }

    private void dispatch(String line) {
        if (line.equals(SoakClientMain.READY)) {
            tally.count(Tally.Event.PROCESS);
            isReady = true;
        } else if (line.equals(SoakClientMain.OUTLIVED)) {
            tally.count(Tally.Event.SESSION_OUTLIVED);
        } else {
            int space = line.indexOf(' ');
            responses.get(Integer.parseInt(line.substring(0, space))).add(Response.parse(line.substring(space + 1)));
        }
    }

    /// Runs an operation and waits for its response. A failure or a hang becomes a finding.
    Response call(int thread, Verb verb, long... arguments) throws InterruptedException {
        String request = verb + Arrays.stream(arguments).mapToObj(argument -> " " + argument).collect(Collectors.joining());
        synchronized (this) {
            child.tell(thread + " " + request);
        }
        Response response = hasEnded ? DIED : responses.get(thread).poll(Plan.HANG.toSeconds(), TimeUnit.SECONDS);
        if (response == null) {
            dumpThreads();
            response = new Response(Response.Outcome.FAILED, "no response within " + Plan.HANG.toSeconds() + " s");
        }
        tally.count(verb, response.outcome());
        if (response.outcome() == Response.Outcome.FAILED) {
            tally.find(name + ", " + request + ": " + response.text());
        }
        return response;
    }

    void dumpThreads() throws InterruptedException {
        try {
            child.dump();
        } catch (IOException e) {
            tally.find("the threads of " + name + " cannot be dumped: " + e);
        }
    }

    /// Whether it has opened its handles and is alive.
    boolean isReady() {
        return isReady && !isKilled && !hasEnded;
    }

    Child child() {
        return child;
    }

    /// Sends SIGKILL, and waits until the process is dead.
    @Override
    public void close() {
        isKilled = true;
        child.close();
    }

    @Override
    public String toString() {
        return name;
    }
}
