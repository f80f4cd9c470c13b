package io.leasehold.benchmarks.process;

import io.leasehold.rig.Child;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A server written in Java in a process of its own.
public final class JavaServer implements AutoCloseable {
    private final Child child;
    private final String address;

    private JavaServer(Child child, String address) {
        this.child = child;
        this.address = address;
    }

    /// Starts one and waits until it can be reached.
    ///
    /// @param main prints its address as its first line, and ends when its standard input does
    /// @throws IOException with what it complained about, if it does not start
    public static JavaServer start(String name, Host host, List<String> options, Class<?> main, List<String> arguments) throws IOException {
        return start(name, host, Jvm.of(main).options(options).arguments(arguments));
    }

    /// Starts a JVM that prints a line once it can be reached, and ends when its standard input does.
    public static JavaServer start(String name, Host host, Jvm jvm) throws IOException {
        Child child = host.start(name, jvm.command());
        @Nullable String address = child.output().readLine();
        if (address == null) {
            child.dismiss();
            throw new IOException(child.describe());
        }
        return new JavaServer(child, address);
    }

    /// Where clients reach it.
    public String address() {
        return address;
    }

    /// The number of its process.
    public long pid() {
        return child.process().pid();
    }

    @Override
    public void close() {
        child.dismiss();
    }
}
