package io.leasehold.trials;

import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.trials.driver.CallHistory;
import java.io.IOException;
import java.util.function.Supplier;

/// A place among the clients, taken by one process after the other. For one thread.
final class Member implements AutoCloseable {
    private final int number;
    private final Link link;
    private final Fault fault;
    private final Supplier<Diary> diaries;
    private Child child;
    private Diary diary;
    private int processes;

    Member(int number, Link link, Fault fault, Disturbances disturbances, CallHistory history) throws IOException {
        this.number = number;
        this.link = link;
        this.fault = fault;
        diaries = () -> new Diary(number, disturbances, history);
        diary = diaries.get();
        child = start();
    }

    private Child start() throws IOException {
        Child started = Child.start(TrialClientMain.class, link, processes++ * Torture.CLIENTS_MAX + number, fault);
        Diary mine = diary;
        Thread.ofVirtual().name("diary of " + number).start(() -> mine.read(started.output().lines()));
        return started;
    }

    Link link() {
        return link;
    }

    Child child() {
        return child;
    }

    Diary diary() {
        return diary;
    }

    void work(String node, int bout) {
        diary.expectWork();
        child.tell("work " + node + " " + bout);
    }

    void rest() {
        child.tell("rest");
    }

    /// Whether it has a session and can be struck.
    boolean isAtWork() {
        return child.isAlive() && !child.isPaused() && diary.works();
    }

    /// Puts a new process in the place of one that has died.
    void replace() throws IOException, InterruptedException {
        if (!diary.awaitEnd()) {
            throw new IllegalStateException("the pipe of " + child.describe() + " does not end");
        }
        diary = diaries.get();
        child = start();
    }

    @Override
    public void close() {
        child.close();
    }

    @Override
    public String toString() {
        return "client " + number + " (" + link + ", " + child.describe() + ")";
    }
}
