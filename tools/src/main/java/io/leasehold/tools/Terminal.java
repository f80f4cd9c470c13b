package io.leasehold.tools;

import java.util.Locale;
import java.util.regex.Pattern;

/// Keeps stored text from acting on a terminal.
final class Terminal {
    /// Control codes, line breaks, and the marks that reverse the direction of a line.
    private static final Pattern ACTIVE = Pattern.compile("[\\p{Cc}\\u2028\\u2029\\u061C\\u200E\\u200F\\u202A-\\u202E\\u2066-\\u2069]");

    private Terminal() {
    }

    /// Writes such characters as escapes, which mean the same within JSON.
    static String harmless(String text) {
        return ACTIVE.matcher(text).replaceAll(found -> switch (found.group()) {
            case "\n" -> "\\\\n";
            case "\t" -> "\\\\t";
            default -> String.format(Locale.ROOT, "\\\\u%04x", (int) found.group().charAt(0));
        });
    }

    /// As [#harmless], and doubles backslashes, so that different texts look different.
    static String quoted(String text) {
        return harmless(text.replace("\\", "\\\\"));
    }
}
