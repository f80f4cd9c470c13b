package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.process.Host;
import io.leasehold.examples.lua.Lua;
import io.leasehold.rig.Child;
import io.leasehold.testsupport.Jvm;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A benchmark script, which prints one line when it starts and its result when it ends.
///
/// Each run is a new process, timed between those two lines. That leaves the start-up out, and the JIT compiler's warm-up in.
public final class LuaScript {
    private final Host host;
    private final List<String> arguments;
    private @Nullable String result;

    public LuaScript(Host host, String name, int repeats) throws IOException {
        this.host = host;
        Path file = host.directory().resolve(name + ".lua");
        try (InputStream source = Objects.requireNonNull(LuaScript.class.getResourceAsStream("/lua/" + name + ".lua"), name)) {
            Files.copy(source, file);
        }
        arguments = List.of(file.toString(), Integer.toString(repeats));
    }

    /// Returns the nanoseconds that it takes under `lua5.4`.
    public long runPlain() throws IOException {
        return time("lua5.4", List.of("lua5.4", arguments.getFirst(), arguments.getLast()));
    }

    /// Returns the nanoseconds that it takes in the example, with 8 MiB resident.
    public long runOnArena(String node) throws IOException {
        return time("lua", Jvm.of(Lua.class).arguments("--resident", "8m", "--node", node).arguments(arguments).command());
    }

    private long time(String name, List<String> command) throws IOException {
        Child child = host.start(name, command);
        try (Closeable _ = child::dismiss; BufferedReader lines = child.output()) {
            boolean hasStarted = lines.readLine() != null;
            long start = System.nanoTime();
            String found = lines.readLine();
            long nanos = System.nanoTime() - start;
            if (!hasStarted || found == null) {
                throw new IOException(child.describe());
            }
            if (result != null && !result.equals(found)) {
                throw new IllegalStateException(name + " printed " + found + ", and an earlier run " + result);
            }
            result = found;
            return nanos;
        }
    }
}
