package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/// The manual's table of commands agrees with the command line.
final class CommandTableTest {
    /// A command's words are in lower case, unlike the arguments that follow them.
    private static final Pattern COMMAND = Pattern.compile("`([a-z-]+(?: [a-z-]+)*)[^`]*`");

    @Test
    void theTableHasEachCommandAndNoOther() throws IOException {
        Stream<String> listed = Files.readAllLines(Path.of("../docs/reference/COMMANDS.md")).stream()
                .dropWhile(line -> !line.startsWith("| Command |")).takeWhile(line -> line.startsWith("|"))
                .flatMap(row -> COMMAND.matcher(row.substring(0, row.indexOf('|', 1))).results()).map(found -> found.group(1));

        assertThat(listed).containsExactlyInAnyOrderElementsOf(commandsOf(LeaseholdMain.commandLine(), "").toList());
    }

    /// A command that has subcommands does nothing by itself, so only those count.
    private static Stream<String> commandsOf(CommandLine line, String words) {
        return line.getSubcommands().isEmpty() ? Stream.of(words.strip()) : line.getSubcommands().entrySet().stream()
                .flatMap(command -> commandsOf(command.getValue(), words + " " + command.getKey()));
    }
}
