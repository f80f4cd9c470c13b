package io.leasehold.benchmarks.process;

import io.leasehold.rig.Child;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/// A server of the distribution's packages, on a free port of the loopback address.
public final class NativeServer implements AutoCloseable {
    public static final String LOOPBACK = "127.0.0.1";
    private static final long START_NANOS_MAX = 20_000_000_000L;
    private static final long PAUSE_NANOS = 10_000_000;
    /// Where servers are that only root's PATH has.
    private static final List<String> MORE_PATH = List.of("/usr/sbin", "/usr/local/sbin");
    /// Keeps a program that knows nothing of us: stops it when standard input ends. An interrupt from the keyboard goes to us
    /// as well, and we end it in order.
    private static final String KEEPER = """
            trap '' INT
            "$@" </dev/null &
            program=$!
            cat >/dev/null
            kill "$program" 2>/dev/null
            wait "$program"
            """;

    private final Child child;
    private final String command;
    private final int port;

    private NativeServer(Child child, String command, int port) {
        this.child = child;
        this.command = command;
        this.port = port;
    }

    /// Where a program is, if it is installed.
    public static Optional<Path> find(String program) {
        return Stream.concat(Stream.of(System.getenv().getOrDefault("PATH", "").split(":")), MORE_PATH.stream())
                .map(directory -> Path.of(directory, program)).filter(Files::isExecutable).findFirst();
    }

    /// Starts one and waits until it takes connections.
    ///
    /// @param arguments for a port
    /// @throws IOException with what it complained about, if it does not start
    public static NativeServer start(String program, Host host, IntFunction<List<String>> arguments) throws IOException {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getByName(LOOPBACK))) {
            port = free.getLocalPort();
        }
        return start(program, program, host, port, arguments.apply(port));
    }

    /// Starts one whose arguments make it listen at `port`, and waits until it takes connections.
    ///
    /// @param name tells its log from those of the program's other processes
    public static NativeServer start(String name, String program, Host host, int port, List<String> arguments) throws IOException {
        Path path = find(program).orElseThrow(() -> new IOException(program + " is not installed"));
        List<String> command = new ArrayList<>(List.of(path.toString()));
        command.addAll(arguments);
        Child child = host.start(name, Stream.concat(Stream.of("sh", "-c", KEEPER, "keeper"), command.stream()).toList());
        long start = System.nanoTime();
        while (!accepts(port)) {
            if (System.nanoTime() - start > START_NANOS_MAX) {
                String complaint = child.describe();
                child.dismiss();
                throw new IOException(program + " does not listen at port " + port + "; " + complaint);
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        return new NativeServer(child, String.join(" ", command), port);
    }

    private static boolean accepts(int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(LOOPBACK, port), 1000);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /// The number of the server's own process, which a shell keeps.
    public long pid() {
        return ProcessHandle.of(child.process().pid()).stream().flatMap(ProcessHandle::children)
                .filter(process -> !process.info().command().orElse("").endsWith("/cat")).findFirst().orElseThrow().pid();
    }

    public int port() {
        return port;
    }

    /// How it was started.
    public String settings() {
        return command;
    }

    /// Ends it as `kill -9` does.
    public void kill() {
        ProcessHandle.of(child.process().pid()).stream().flatMap(ProcessHandle::children).forEach(ProcessHandle::destroyForcibly);
        close();
    }

    @Override
    public void close() {
        child.dismiss();
    }
}
