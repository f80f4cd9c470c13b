package io.leasehold.tools;

import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// The programs `bin/leasehold status`, `top`, `stat` and `members`.
@Command(name = "bin/leasehold", subcommands = {StatusCommand.class, TopCommand.class, StatCommand.class, MembersCommand.class},
        exitCodeListHeading = "Exit status:%n",
        exitCodeList = {"0:every node has responded", "1:a node has not, or there is none", "2:the command line is wrong"})
public final class WatchMain implements Callable<Integer> {
    private WatchMain() {
    }

    /// Runs the command that the arguments name.
    public static void main(String[] arguments) {
        System.exit(commandLine().execute(arguments));
    }

    static CommandLine commandLine() {
        CommandLine line = new CommandLine(new WatchMain());
        line.setExecutionExceptionHandler((failure, command, _) -> Commands.report(failure, command));
        return line;
    }

    @Override
    public Integer call() {
        CommandLine.usage(this, System.err);
        return CommandLine.ExitCode.USAGE;
    }
}
