package io.leasehold.examples.lua;

import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.text.ByteSize;
import io.leasehold.structures.ArenaBuilder;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteArena;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Runs a Lua script in the distribution's liblua 5.4, with the heap in a [RemoteArena].
@Command(name = "bin/leasehold example lua", description = "Runs a Lua 5.4 script whose heap lies in remote memory.", sortOptions = false,
        exitCodeListHeading = "Exit status:%n",
        exitCodeList = {"0:the script ended normally", "1:it raised an error, or its memory was lost", "2:the command line is wrong"})
public final class Lua implements Callable<Integer> {
    /// As much as the main thread of a C program has.
    private static final long STACK_BYTES = 8 << 20;
    /// SIGHUP, SIGINT and SIGTERM.
    private static final List<Long> ENDING_SIGNALS = List.of(1L, 2L, 15L);
    private static final long SIG_DFL = 0;
    private static final long SIG_IGN = 1;
    private static final long RESIDENT_MIN = 64 << 10;
    private static final long RESIDENT_MAX = 64L << 30;
    private static final int MEBIBYTES_MIN = 8;
    private static final int MEBIBYTES_MAX = 1 << 16;

    @Option(names = "--resident", paramLabel = "SIZE", description = "the most of the heap that is local (default: ${DEFAULT-VALUE})")
    private String resident = "64m";

    @Option(names = "--node", paramLabel = "HOST:PORT[,...]", description = "a node, or the nodes of a cluster (default: an embedded node)")
    private @Nullable String node;

    @Option(names = "--memory", paramLabel = "SIZE", description = "the memory of the embedded node (default: ${DEFAULT-VALUE})")
    private String memory = "1g";

    @Option(names = "--replicas", paramLabel = "N", description = "keep the heap on so many of the durable nodes that --node names")
    private int replicas;

    @Option(names = "--stats", description = "print the arena's counters to standard error at the end")
    private boolean printsCounts;

    @Option(names = "--no-fast-paths", description = "use no machine code of the example's own, as on processors other than x86-64")
    private boolean isPortable;

    @Option(names = {"-h", "--help"}, usageHelp = true, description = "show this text")
    @SuppressWarnings("UnusedVariable") // picocli reads it.
    private boolean isHelp;

    @Parameters(arity = "1..*", paramLabel = "SCRIPT [ARG...]", hideParamSyntax = true,
            description = "a file, or - for standard input, and the script's arguments")
    private List<String> arguments = List.of();

    private Lua() {
    }

    /// Runs the script that the arguments name, and exits with its status.
    public static void main(String[] arguments) {
        CommandLine command = new CommandLine(new Lua()).setStopAtPositional(true).setExpandAtFiles(false)
                .setExecutionExceptionHandler((failure, _, _) -> report(failure));
        Thread.ofPlatform().name("lua").stackSize(STACK_BYTES).start(() -> System.exit(command.execute(arguments)));
    }

    @Override
    public Integer call() {
        long residentBytes;
        Leasehold.Builder target = Leasehold.builder();
        try {
            residentBytes = ByteSize.parse(resident, RESIDENT_MAX);
            if (residentBytes < RESIDENT_MIN) {
                throw new IllegalArgumentException("--resident " + resident + " is less than 64k");
            }
            if (replicas < 0 || (replicas > 0 && node == null)) {
                throw new IllegalArgumentException("--replicas must be at least 1, and needs --node");
            }
            long mebibytes = ByteSize.parseMebibytes("--memory", memory, 1 << 20, MEBIBYTES_MIN, MEBIBYTES_MAX);
            target = node == null ? target.embedded(NodeOptions.ofMemory(mebibytes << 20)) : target.nodes(node);
        } catch (IllegalArgumentException e) {
            report(e);
            return CommandLine.ExitCode.USAGE;
        }
        try (Leasehold client = target.connect()) {
            ArenaBuilder builder = RemoteArena.builder(client.session()).residentBytes(residentBytes).nativePointers(Lua::abort);
            String name = "lua-" + UUID.randomUUID();
            RemoteArena arena = (replicas == 0 ? builder : builder.named(name).replicas(replicas)).open();
            // A node frees a temporary arena when the process has gone.
            Runnable free = replicas == 0 ? () -> { } : () -> RemoteArena.destroy(client.session(), name);
            try (arena) {
                return run(arena, free);
            } finally {
                free.run();
            }
        }
    }

    private int run(RemoteArena arena, Runnable beforeExit) {
        C c = new C(Lua::abort);
        letSignalsKill(c);
        Heap heap = new Heap(arena);
        int status = new Interpreter(c, heap, new FastPaths(c, !isPortable), code -> {
            beforeExit.run();
            System.exit(end(code, arena));
        }).run(arguments);
        if (status != 0 && heap.wasFull()) {
            System.err.println("lua: the arena ran out of memory" + (node == null ? "; --memory gives the embedded node more" : ""));
        }
        return end(status, arena);
    }

    private int end(int status, RemoteArena arena) {
        if (printsCounts) {
            System.err.println("lua: " + arena.stats());
        }
        return status;
    }

    /// The script cannot go on without its heap. Its thread may be suspended with the lock of a stream, for which C's `exit` waits
    /// since glibc 2.38. So this writes out what the script has printed without the lock, and ends at once.
    private static void abort(Throwable failure) {
        System.err.println("lua: the script cannot go on: " + Objects.requireNonNullElse(failure.getMessage(), failure));
        C c = new C(_ -> { });
        c.call(C.function("fflush_unlocked"), C.word(C.function("stdout")));
        c.call(C.function("_exit"), CommandLine.ExitCode.SOFTWARE);
    }

    /// The JVM's handlers end in `exit` too, which would wait for a script that reads its input.
    private static void letSignalsKill(C c) {
        for (long signal : ENDING_SIGNALS) {
            if (c.call(C.function("signal"), signal, SIG_DFL) == SIG_IGN) {
                c.call(C.function("signal"), signal, SIG_IGN);
            }
        }
    }

    private static int report(Exception failure) {
        System.err.println("lua: " + Objects.requireNonNullElse(failure.getMessage(), failure));
        return CommandLine.ExitCode.SOFTWARE;
    }
}
