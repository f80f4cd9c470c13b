package io.leasehold.tools;

import java.io.Console;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// Runs many commands on one connection.
@Command(name = "shell", mixinStandardHelpOptions = true,
        description = {"Runs many commands on one connection, at a prompt or from the standard input.",
            "Quotes and \\ keep blanks in a word, and a line that begins with # is a comment. A script stops at its first failure, and"
                    + " exits with that status. It goes on after a missing key, element or structure, and then exits with 3."})
final class ShellCommand implements Callable<Integer> {
    @Mixin
    private final Nodes nodes = new Nodes();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    @SuppressWarnings("SystemConsoleNull") // Since JDK 25 there is again no console without a terminal.
    public Integer call() throws IOException {
        try (Nodes.Connection connection = nodes.connect()) {
            Interpreter interpreter = new Interpreter(new Nodes.Shared(nodes, connection), spec.commandLine());
            Console console = System.console();
            return console != null && console.isTerminal() ? new Prompt(interpreter, connection.client()).run()
                    : interpreter.runScript(System.in);
        }
    }
}
