package io.leasehold.tools;

import com.google.common.base.Preconditions;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/// Which keys a command prints, as options.
final class Selection {
    private static final Pattern TOKEN = Pattern.compile("\\\\?(.)", Pattern.DOTALL);

    @Option(names = "--match", paramLabel = "PATTERN", defaultValue = "*",
            description = "prints only the keys or elements that match: * is any text, ? one character, and \\ escapes")
    private String glob = "*";

    @Option(names = "--limit", paramLabel = "N", description = "stops after N lines")
    private long limit = Long.MAX_VALUE;

    long limit() {
        Preconditions.checkArgument(limit >= 0, "--limit %s is negative", limit);
        return limit;
    }

    /// Bytes are matched by their digits in JSON, and if the pattern begins with `0x`.
    Predicate<DisplayedValue> filter(Client io) {
        // Each part between two stars takes its first match for good, so that no pattern takes exponential time.
        String parts = TOKEN.matcher(glob).results().map(token -> switch (token.group()) {
            case "*" -> ")(?>.*?";
            case "?" -> ".";
            default -> Pattern.quote(token.group(1));
        }).collect(Collectors.joining("", "(?>", "\\z)"));
        Pattern pattern = Pattern.compile(parts, Pattern.DOTALL);
        boolean isForField = io.isJson() || glob.startsWith(Notation.HEX);
        return glob.equals("*") ? _ -> true : shown -> pattern.matcher((isForField ? shown.field() : shown).toString()).matches();
    }
}
