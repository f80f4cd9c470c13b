package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.QuietLogging;
import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.rig.Child;
import io.leasehold.testsupport.Jvm;
import java.io.EOFException;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.util.List;
import java.util.function.UnaryOperator;

/// A process of clients, seen from the process that directs it. One task at a time.
public final class Worker implements AutoCloseable {
    /// The answer to a task that failed.
    record Failure(String text) implements Serializable {
    }

    private final String name;
    private final Child child;
    private final ObjectOutputStream tasks;
    private final ObjectInputStream answers;

    private Worker(String name, Child child, ObjectOutputStream tasks, ObjectInputStream answers) {
        this.name = name;
        this.child = child;
        this.tasks = tasks;
        this.answers = answers;
    }

    /// Starts a process and connects it.
    ///
    /// @param megabytes its heap at most
    /// @throws IOException with what the process complained about, if that fails
    public static Worker start(String name, Host host, long megabytes, Connector connector) throws IOException {
        return start(name, host, megabytes, connector, jvm -> jvm.options(connector.javaOptions()));
    }

    /// The same in a JVM with further options, or another class path.
    public static Worker start(String name, Host host, long megabytes, Connector connector, UnaryOperator<Jvm> change) throws IOException {
        Child child = host.start(name, change.apply(Jvm.of(WorkerMain.class).options(options(megabytes))).command());
        try {
            ObjectOutputStream tasks = new ObjectOutputStream(child.process().getOutputStream());
            tasks.writeObject(connector);
            tasks.flush();
            ObjectInputStream answers = new ObjectInputStream(child.process().getInputStream());
            Object answer = answers.readObject();
            if (answer instanceof Failure failure) {
                throw new IOException(name + " could not connect: " + failure.text());
            }
            return new Worker(name, child, tasks, answers);
        } catch (IOException | ClassNotFoundException e) {
            String complaint = child.describe();
            child.dismiss();
            throw new IOException(complaint, e);
        }
    }

    /// What each process of clients gets, of ours and of peers.
    private static List<String> options(long megabytes) {
        return List.of("-Xms256m", "-Xmx" + megabytes + "m", "-XX:+UseG1GC", "-XX:+IgnoreUnrecognizedVMOptions",
                "--sun-misc-unsafe-memory-access=allow", "-Djava.util.logging.config.class=" + QuietLogging.class.getName());
    }

    /// Has the process do something, and waits for it.
    ///
    /// @throws IllegalStateException if it failed there
    @SuppressWarnings("unchecked") // The other end is ours.
    public <R extends Serializable> R perform(Task<R> task) throws IOException {
        try {
            tasks.writeObject(task);
            tasks.reset();
            tasks.flush();
            Object answer = answers.readObject();
            if (answer instanceof Failure failure) {
                throw new IllegalStateException(name + ": " + failure.text());
            }
            return (R) answer;
        } catch (EOFException | ClassNotFoundException e) {
            throw new IOException(child.describe(), e);
        }
    }

    boolean isAlive() {
        return child.isAlive();
    }

    @Override
    public void close() {
        child.dismiss();
    }
}
