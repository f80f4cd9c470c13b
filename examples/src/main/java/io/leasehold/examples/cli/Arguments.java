package io.leasehold.examples.cli;

import java.io.PrintStream;
import java.lang.reflect.Field;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/// Parses a command line into an object with picocli's annotations.
///
/// No signature names picocli, so a child process that shares a main class and parses no options does not load it.
public final class Arguments {
    private static final int HELP_COLUMNS = 120;

    private Arguments() {
    }

    /// Sets the fields of `flags`, and returns false if it has printed the help to `out` instead.
    ///
    /// A repeated option has its last value. A value may be blank only if that is the option's `defaultValue`.
    ///
    /// @throws IllegalArgumentException saying what is wrong
    public static boolean parse(Object flags, List<String> arguments, PrintStream out) {
        if (arguments.isEmpty()) {
            // Spares a plain start the loading of picocli.
            return true;
        }
        CommandLine parser = parser(flags);
        ParseResult result;
        try {
            result = parser.parseArgs(arguments.toArray(String[]::new));
        } catch (ParameterException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        if (result.isUsageHelpRequested()) {
            parser.usage(out, Ansi.OFF);
            return false;
        }
        result.matchedOptions().forEach(Arguments::check);
        // The name of a file may begin with one hyphen. With two, it is more likely a mistyped option.
        for (String text : result.matchedPositionalsSet().stream().flatMap(file -> file.originalStringValues().stream()).toList()) {
            if (text.startsWith("--") && !arguments.contains("--")) {
                throw new IllegalArgumentException("Unknown option: '" + text + "'");
            }
        }
        return true;
    }

    /// The lines that follow the message about a wrong command line.
    public static String hint(Object flags) {
        return "Usage: " + parser(flags).setColorScheme(CommandLine.Help.defaultColorScheme(Ansi.OFF)).getHelp().abbreviatedSynopsis()
                + "--help lists the options.";
    }

    private static CommandLine parser(Object flags) {
        CommandLine parser = new CommandLine(flags);
        // With -h, picocli would take a file such as -hamlet for options.
        parser.getCommandSpec().addOption(OptionSpec.builder("--help").usageHelp(true).description("shows this text").build())
                .usageMessage().abbreviateSynopsis(true).sortOptions(false).width(HELP_COLUMNS).longOptionsMaxWidth(HELP_COLUMNS / 4);
        return parser.setExpandAtFiles(false).setOverwrittenOptionsAllowed(true).setAllowOptionsAsOptionParameters(true)
                .setUnmatchedOptionsArePositionalParams(true);
    }

    private static void check(OptionSpec option) {
        Object value = option.getValue();
        if (value instanceof String text && text.isBlank() && !text.equals(option.defaultValue())) {
            throw new IllegalArgumentException(option.longestName() + " needs a value");
        }
        if (value instanceof Integer number && option.userObject() instanceof Field field) {
            Between range = field.getAnnotation(Between.class);
            if (range != null && (number < range.min() || number > range.max())) {
                throw new IllegalArgumentException(option.longestName() + " must be from " + range.min() + " to " + range.max() + ", not "
                        + number);
            }
        }
    }
}
