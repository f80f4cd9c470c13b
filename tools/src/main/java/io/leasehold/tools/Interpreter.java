package io.leasehold.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import com.google.common.base.Utf8;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/// Runs the lines of a shell. Not thread-safe.
final class Interpreter {
    private static final int LINE_BYTES_MAX = 1 << 20;

    private final CommandLine commands;
    private final CommandLine shell;

    /// @param shell has the options that lead to the nodes, and the output
    Interpreter(Nodes.Shared shared, CommandLine shell) {
        this.shell = shell;
        commands = new CommandLine(shared).addSubcommand(new CommandLine.HelpCommand());
        commands.getCommandSpec().mixinStandardHelpOptions(true).usageMessage().description("Tab completes, and exit or Ctrl-D ends.");
        Commands.ALL.values().forEach(command -> commands.addSubcommand(CommandSpec.forAnnotatedObject(command)));
        Commands.configure(commands).setOut(shell.getOut()).setErr(shell.getErr()).setExecutionStrategy(this::execute);
    }

    CommandLine commands() {
        return commands;
    }

    /// Whether an option belongs to the connection, which no line can change.
    boolean isOfShell(OptionSpec option) {
        return !option.usageHelp() && shell.getCommandSpec().findOption(option.longestName()) != null;
    }

    private int execute(CommandLine.ParseResult line) {
        for (OptionSpec option : line.asCommandLineList().getLast().getParseResult().matchedOptions()) {
            if (isOfShell(option)) {
                throw new ParameterException(shell, "All commands share one connection, so give " + option.longestName() + " to the shell");
            }
        }
        return new CommandLine.RunLast().execute(line);
    }

    static boolean isExit(String line) {
        return Set.of("exit", "quit").contains(line.strip());
    }

    private static boolean isEmpty(String line) {
        return line.isBlank() || line.stripLeading().startsWith("#");
    }

    /// Whether a quote or a backslash leads on to a further line.
    static boolean isUnfinished(String line) {
        try {
            return !isEmpty(line) && ShellWords.split(line).isEmpty();
        } catch (IllegalArgumentException _) {
            // Running the line explains the mistake.
            return false;
        }
    }

    /// Returns the exit status of one line.
    int run(String line) {
        if (isEmpty(line)) {
            return ExitStatus.OK.code;
        }
        try {
            return ShellWords.split(line).map(words -> commands.execute(words.toArray(String[]::new)))
                    .orElseGet(() -> refuse("a quote is not closed, or the line ends with a backslash"));
        } catch (IllegalArgumentException e) {
            return refuse(String.valueOf(e.getMessage()));
        }
    }

    int runScript(InputStream in) throws IOException {
        int status = ExitStatus.OK.code;
        byte[] bytes = readLine(in);
        for (long number = 1; bytes.length > 0; number++, bytes = readLine(in)) {
            // Editors on Windows begin a file with a byte order mark.
            String line = CharMatcher.anyOf("\r\n").trimTrailingFrom(CharMatcher.is('\uFEFF').trimLeadingFrom(new String(bytes, UTF_8)));
            if (isExit(line)) {
                break;
            }
            int code = bytes.length > LINE_BYTES_MAX ? refuse("the line is longer than 1 MiB; pass its value by --file")
                    : Utf8.isWellFormed(bytes) && CharMatcher.anyOf("\r\0").matchesNoneOf(line) ? run(line)
                    : refuse("save the script as UTF-8, with LF or CRLF");
            if (code != ExitStatus.OK.code && code != ExitStatus.ABSENT.code) {
                shell.getErr().println("shell: line " + number + " failed, so the lines after it have not run");
                return code;
            }
            status = Math.max(status, code);
        }
        return status;
    }

    /// Returns a line with its end. A reader would take one of any length, and fail on bad bytes before it is at their line.
    private static byte[] readLine(InputStream in) throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int next = in.read(); next >= 0; next = next == '\n' || line.size() > LINE_BYTES_MAX ? -1 : in.read()) {
            line.write(next);
        }
        return line.toByteArray();
    }

    private int refuse(String why) {
        shell.getErr().println("shell: " + why);
        return ExitStatus.USAGE.code;
    }
}
