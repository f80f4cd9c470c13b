package io.leasehold.tools;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.tools.display.Terminal;
import java.io.PrintWriter;
import java.nio.file.NoSuchFileException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// How a command ends. Scripts rely on the codes.
enum ExitStatus {
    OK(0, "done"),
    FAILED(1, "a node does not respond, a file is missing or damaged, or something else is in the way"),
    USAGE(2, "the command line is wrong"),
    ABSENT(3, "there is no such structure, key or element"),
    DENIED(4, "authentication failed, or the policy refuses"),
    FULL(5, "a node, a quota or a queue has no room"),
    UNKNOWN(6, "the command failed, but may have changed something"),
    INCOMPLETE(7, "the dump was written or restored, but lacks something");

    /// The library names its internal heap and a Java option, neither of which the user of a command knows.
    private static final Pattern NO_MEMORY =
            Pattern.compile("^(.*?): .* failed after \\d+ \\S+: (\\d+ bytes were asked for.*); raise .*", Pattern.DOTALL);

    final int code;
    private final String meaning;

    ExitStatus(int code, String meaning) {
        this.code = code;
        this.meaning = meaning;
    }

    static ExitStatus of(Exception failure) {
        return switch (failure) {
            case LeaseException lease when lease.effect() == LeaseException.Effect.UNKNOWN -> UNKNOWN;
            case NoSuchNameException _ -> ABSENT;
            case AccessDeniedException _ -> DENIED;
            case CapacityException _ -> FULL;
            case IllegalArgumentException _ -> USAGE;
            default -> FAILED;
        };
    }

    /// Prints a failure, and returns its code. What a person did wrong, or a node that is not there, needs no stack trace.
    static int report(Exception failure, String command, PrintWriter err) {
        String message = switch (failure) {
            case NoSuchFileException missing -> missing.getFile() + ": no such file or directory";
            case java.nio.file.AccessDeniedException denied -> denied.getFile() + ": permission denied";
            case CapacityException full -> NO_MEMORY.matcher(String.valueOf(full.getMessage()))
                    .replaceFirst("$1 is full: $2; remove data, or give the node more --memory");
            case InterruptedException _ -> "interrupted";
            default -> Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        };
        err.println(command + ": " + Terminal.harmless(message));
        return of(failure).code;
    }

    /// For the help.
    static Map<String, String> meanings() {
        Map<String, String> meanings = new LinkedHashMap<>();
        Stream.of(values()).forEach(status -> meanings.put(String.valueOf(status.code), status.meaning));
        return meanings;
    }
}
