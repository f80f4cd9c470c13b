package io.leasehold.tools;

import io.leasehold.tools.display.Terminal;
import picocli.CommandLine.Option;

/// Whether keys and values are typed literally or as they are printed, as an option.
final class Escapes {
    @Option(names = "--escaped", description = "reads \\\\, \\n, \\t and \\uXXXX in keys and values, as `scan` prints them")
    private boolean isEscaped;

    String read(String typed) {
        return isEscaped ? Terminal.unquoted(typed) : typed;
    }

    /// What to add to the message that a key is missing.
    String hint(String typed) {
        return !isEscaped && typed.contains("\\") ? "; add --escaped if `scan` printed it so" : "";
    }
}
