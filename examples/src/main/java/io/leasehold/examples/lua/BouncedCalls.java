package io.leasehold.examples.lua;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntConsumer;

/// Stands between liblua and those functions of libc that hand their arguments to the kernel. Not thread-safe.
///
/// An unprivileged userfaultfd serves no faults of system calls, which fail with `EFAULT` instead. So paths, commands and file data go
/// through ordinary memory. The loader's functions do too: they hold a lock that the JVM may need in order to serve a fault.
final class BouncedCalls {
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int EPIPE = 32;
    /// What a shell reports for SIGPIPE, which ends `lua5.4` and which the JVM ignores.
    private static final int BROKEN_PIPE_STATUS = 141;
    /// For each function, a mask of the arguments that are strings.
    private static final Map<String, Integer> STRING_ARGUMENTS = Map.of("fopen", 0b11, "fopen64", 0b11, "freopen", 0b11, "freopen64", 0b11,
            "remove", 0b1, "rename", 0b11, "popen", 0b11, "system", 0b1, "dlopen", 0b1, "dlsym", 0b10);
    private static final long FREAD = C.function("fread");
    private static final long FWRITE = C.function("fwrite");
    private static final long SYSTEM = C.function("system");
    private static final long FPUTS = C.function("fputs");
    private static final long FFLUSH = C.function("fflush");

    private final C c;
    private final IntConsumer exit;
    private final MemorySegment buffer = Arena.ofAuto().allocate(BUFFER_BYTES);

    /// @param exit ends the process with a status
    BouncedCalls(C c, IntConsumer exit) {
        this.c = c;
        this.exit = exit;
    }

    /// The replacements, by the names of libc's functions.
    Map<String, Long> all(FastPaths fastPaths) {
        Map<String, Long> all = new HashMap<>();
        STRING_ARGUMENTS.forEach((name, mask) -> all.put(name, withStrings(C.function(name), mask)));
        all.put("fputs", withStrings(FPUTS, 0b1));
        all.put("fread", fastPaths.buffered(FastPaths.READ_POSITION, FREAD, c.upcall(this::read)));
        all.put("fwrite", fastPaths.buffered(FastPaths.WRITE_POSITION, FWRITE, c.upcall(this::write)));
        all.put("fflush", c.upcall((file, _, _, _) -> {
            int result = (int) c.call(FFLUSH, file);
            return afterOutput(result, result != 0);
        }));
        all.put("exit", c.upcall((status, _, _, _) -> {
            exit.accept((int) status);
            return 0;
        }));
        return all;
    }

    private long withStrings(long function, int mask) {
        return c.upcall((first, second, third, _) -> {
            long result;
            try (Arena arena = Arena.ofConfined()) {
                result = c.call(function, (mask & 1) == 0 || first == 0 ? first : c.copyString(arena, first).address(),
                        (mask & 2) == 0 || second == 0 ? second : c.copyString(arena, second).address(), third);
            }
            // Lua takes an errno beside the exit status of a command for a failure to run it.
            c.setError(function == SYSTEM && (int) result != -1 ? 0 : c.lastError());
            return result;
        });
    }

    private long read(long data, long size, long count, long file) {
        long done = 0;
        int error = 0;
        for (boolean isShort = false; !isShort && done < size * count;) {
            long step = Math.min(BUFFER_BYTES, size * count - done);
            long got = c.call(FREAD, buffer.address(), 1, step, file);
            error = c.lastError();
            c.copy(data + done, buffer.address(), got);
            done += got;
            isShort = got < step;
        }
        c.setError(error);
        return done == 0 ? 0 : done / size;
    }

    private long write(long data, long size, long count, long file) {
        long done = 0;
        boolean isShort = false;
        while (!isShort && done < size * count) {
            long step = Math.min(BUFFER_BYTES, size * count - done);
            c.copy(buffer.address(), data + done, step);
            long put = c.call(FWRITE, buffer.address(), 1, step, file);
            done += put;
            isShort = put < step;
        }
        return afterOutput(done == 0 ? 0 : done / size, isShort);
    }

    private long afterOutput(long result, boolean hasFailed) {
        if (hasFailed && c.lastError() == EPIPE) {
            exit.accept(BROKEN_PIPE_STATUS);
        }
        c.setError(c.lastError());
        return result;
    }
}
