package io.leasehold.tools;

import com.google.common.base.Joiner;
import com.google.common.base.Preconditions;
import com.google.common.base.Utf8;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.StructureInfo;
import io.leasehold.tools.display.Terminal;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// What the commands on structures share: the options that lead to the nodes, and the two forms of output.
final class Client {
    private static final int NAME_BYTES_MAX = 255;

    @Mixin
    private final Nodes nodes;

    @Option(names = "--json", description = "prints a JSON object on each line, for programs")
    private boolean json;

    private Supplier<Output> output;

    /// Where a command prints.
    record Output(String command, PrintWriter out, PrintWriter err) {
    }

    /// A command's work with a connected client.
    interface Work {
        ExitStatus with(Leasehold client) throws IOException, InterruptedException;
    }

    /// For picocli, which sets the options and the output.
    Client() {
        nodes = new Nodes();
        output = () -> {
            throw new IllegalStateException("picocli has not set the command");
        };
    }

    Client(Nodes nodes, boolean json, Output output) {
        this.nodes = nodes;
        this.json = json;
        this.output = () -> output;
    }

    @Spec(Spec.Target.MIXEE)
    void setCommand(CommandSpec spec) {
        output = () -> new Output(spec.name(), spec.commandLine().getOut(), spec.commandLine().getErr());
    }

    int run(Work work) throws IOException, InterruptedException {
        return run(Nodes.Connection::client, work);
    }

    private int run(Function<Nodes.Connection, Leasehold> client, Work work) throws IOException, InterruptedException {
        Optional<Nodes.Shared> shell = nodes.shell();
        if (shell.isPresent()) {
            return work.with(client.apply(shell.get().connection())).code;
        }
        try (Nodes.Connection connection = nodes.connect()) {
            return work.with(client.apply(connection)).code;
        }
    }

    /// For a command that must not create a structure.
    int runOnExisting(Work work) throws IOException, InterruptedException {
        return run(Nodes.Connection::existing, work);
    }

    /// The file of `--file`, if one is given.
    Optional<ValueFile> file(@Nullable Path path) {
        Optional<ValueFile> file = Optional.ofNullable(path).map(ValueFile::new);
        Preconditions.checkArgument(file.filter(ValueFile::isStandard).isEmpty() || nodes.shell().isEmpty(),
                "the shell needs the standard input and output itself; name a file in place of -");
        return file;
    }

    boolean namesNodes() {
        return nodes.areNamed();
    }

    boolean isJson() {
        return json;
    }

    /// Checks the name here, since the library's message would speak of the heap or the memory behind the name.
    static String checkName(String name) {
        Preconditions.checkArgument(!name.isEmpty(), "the name of the structure is empty");
        Preconditions.checkArgument(Utf8.encodedLength(name) <= NAME_BYTES_MAX, "the name is longer than %s bytes", NAME_BYTES_MAX);
        return name;
    }

    static StructureInfo require(Leasehold client, String name) {
        return client.describe(checkName(name)).orElseThrow(() -> NoSuchNameException.of("there is no structure '" + name + "'", null));
    }

    static boolean isCache(StructureInfo found) {
        return found.type().equals("cache");
    }

    static boolean isWorkQueue(StructureInfo found) {
        return found.type().equals("work-queue");
    }

    static boolean isTopic(StructureInfo found) {
        return found.type().equals("topic");
    }

    /// A cache counts as a map, and a work queue as a queue.
    static StructureInfo requireKind(StructureInfo found, StructureInfo.Kind... kinds) {
        StructureInfo.Kind kind = isCache(found) ? StructureInfo.Kind.MAP : isWorkQueue(found) ? StructureInfo.Kind.QUEUE : found.kind();
        Preconditions.checkArgument(List.of(kinds).contains(kind),
                "this command is for a %s, and not for the %s", Joiner.on(" or ").join(kinds), found);
        return found;
    }

    /// Prints the values in a line, with tabs between them, or all fields as JSON.
    ///
    /// @param shown how many of the first fields a person gets to see
    void print(Map<String, ?> fields, int shown) {
        if (json || shown > 0) {
            println(json ? Json.of(forJson(fields))
                    : fields.values().stream().limit(shown).map(value -> Terminal.quoted(value.toString()))
                            .collect(Collectors.joining("\t")));
        }
    }

    /// If the text that a person would see for a key or a value differs from its JSON field, this adds the text as a further field.
    private static Map<String, Object> forJson(Map<String, ?> fields) {
        Map<String, Object> all = new LinkedHashMap<>(fields);
        fields.forEach((name, value) -> {
            if (value instanceof DisplayedValue shown) {
                all.put(name, shown.field());
                String text = shown.toString();
                if (!text.equals(shown.field().toString())) {
                    all.put(name + "Text", text);
                }
            }
        });
        return all;
    }

    /// As [#print], after a change, so that a script does not take a lost output for a command that did nothing.
    void printAfterChange(Map<String, ?> fields, int shown) {
        try {
            print(fields, shown);
        } catch (UncheckedIOException e) {
            throw OutcomeUnknownException.of("the command has run, but " + e.getMessage(), e);
        }
    }

    /// Prints a line.
    ///
    /// @throws UncheckedIOException if nobody reads any more, so that a scan into a closed pipe ends
    void println(String line) {
        PrintWriter out = output.get().out();
        out.println(line);
        if (out.checkError()) {
            throw new UncheckedIOException("the standard output is closed or full", new IOException());
        }
    }

    /// Tells the person something beside the output.
    void note(String text) {
        Output to = output.get();
        to.err().println(to.command() + ": " + Terminal.harmless(text));
        to.err().flush();
    }
}
