package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.process.Child;
import io.leasehold.benchmarks.process.Host;
import io.leasehold.examples.lua.Lua;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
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
        return time(Child.finite("lua5.4", host, List.of("lua5.4", arguments.getFirst(), arguments.getLast())));
    }

    /// Returns the nanoseconds that it takes in the example, with 8 MiB resident.
    public long runOnArena(String node) throws IOException {
        return time(Child.java("lua", host, List.of(), Lua.class,
                List.of("--resident", "8m", "--node", node, arguments.getFirst(), arguments.getLast())));
    }

    private long time(Child child) throws IOException {
        try (child; BufferedReader lines = new BufferedReader(new InputStreamReader(child.output(), StandardCharsets.UTF_8))) {
            boolean hasStarted = lines.readLine() != null;
            long start = System.nanoTime();
            String found = lines.readLine();
            long nanos = System.nanoTime() - start;
            if (!hasStarted || found == null) {
                throw new IOException(child.complaint());
            }
            if (result != null && !result.equals(found)) {
                throw new IllegalStateException(child.name() + " printed " + found + ", and an earlier run " + result);
            }
            result = found;
            return nanos;
        }
    }
}
