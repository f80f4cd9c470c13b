package io.leasehold.testsupport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/// A real memcached on a loopback address, which a test can kill and restart at the same port. Not thread-safe.
public final class Memcached implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final long POLL_NANOS = 5_000_000;

    private final String host;
    private final int port;
    private final List<String> command;
    private Process process;

    private Memcached(String host, int port, String... options) throws IOException {
        this.host = host;
        this.port = port;
        command = command(host, port, options);
        process = launch();
    }

    /// Starts one at a free port of 127.0.0.1, and waits until it responds.
    ///
    /// @param options more options for memcached
    public static Memcached start(String... options) throws IOException {
        return new Memcached("127.0.0.1", Ports.unused(), options);
    }

    /// Starts a second server at the same port of another loopback address.
    public Memcached startTwinAt(String otherHost) throws IOException {
        return new Memcached(otherHost, port);
    }

    /// The command that starts a memcached, for callers that supervise the process themselves.
    ///
    /// @throws IOException if memcached is not installed
    public static List<String> command(String host, int port, String... options) throws IOException {
        // memcached refuses to run as root without -u, and ignores -u otherwise.
        List<String> command = new ArrayList<>(List.of(binary().toString(), "-l", host, "-p", Integer.toString(port), "-U", "0",
                "-u", System.getProperty("user.name")));
        command.addAll(List.of(options));
        return command;
    }

    /// The address that it listens at.
    public String host() {
        return host;
    }

    /// The port that it listens at.
    public int port() {
        return port;
    }

    /// Sends SIGKILL, and waits until the process has ended.
    public void kill() {
        process.destroyForcibly().onExit().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }

    /// Starts it again, empty, at the same port.
    public void restart() throws IOException {
        kill();
        process = launch();
    }

    @Override
    public void close() {
        kill();
    }

    private Process launch() throws IOException {
        Process started = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
        long startNanos = System.nanoTime();
        while (!responds()) {
            if (!started.isAlive() || System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                started.destroyForcibly();
                throw new IOException("'" + String.join(" ", command) + "' ended, or did not respond within " + TIMEOUT);
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return started;
    }

    private boolean responds() {
        try (Socket socket = new Socket(InetAddress.ofLiteral(host), port)) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream().write("version\r\n".getBytes(StandardCharsets.US_ASCII));
            return socket.getInputStream().read() == 'V';
        } catch (IOException _) {
            return false;
        }
    }

    private static Path binary() throws IOException {
        Tier.needsPackage("memcached");
        // Some distributions put servers where only root's PATH looks.
        String path = System.getenv().getOrDefault("PATH", "") + ":/usr/bin:/usr/sbin:/usr/local/bin:/usr/local/sbin";
        return Stream.of(path.split(":", -1)).filter(directory -> !directory.isEmpty())
                .map(directory -> Path.of(directory, "memcached")).filter(Files::isExecutable).findFirst()
                .orElseThrow(() -> new IOException("there is no memcached on PATH: install it, or run bin/test --system, which does"));
    }
}
