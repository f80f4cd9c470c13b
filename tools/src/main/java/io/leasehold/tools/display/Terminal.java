package io.leasehold.tools.display;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Keeps stored text from acting on a terminal, or on the direction of a page.
public final class Terminal {
    /// Control codes, line breaks, and the marks that reverse the direction of a line.
    private static final Pattern ACTIVE = Pattern.compile("[\\p{Cc}\\u2028\\u2029\\u061C\\u200E\\u200F\\u202A-\\u202E\\u2066-\\u2069]");
    private static final Pattern BINARY = Pattern.compile("[\\p{Cc}&&[^\t\r\n]]");
    private static final Pattern ESCAPE = Pattern.compile("\\\\(u\\p{XDigit}{4}|[nt\\\\]|)");

    private Terminal() {
    }

    /// Writes such characters as escapes, which mean the same within JSON.
    public static String harmless(String text) {
        return ACTIVE.matcher(text).replaceAll(found -> switch (found.group()) {
            case "\n" -> "\\\\n";
            case "\t" -> "\\\\t";
            default -> String.format(Locale.ROOT, "\\\\u%04x", (int) found.group().charAt(0));
        });
    }

    /// As [#harmless], and doubles backslashes, so that different texts look different.
    public static String quoted(String text) {
        return harmless(text.replace("\\", "\\\\"));
    }

    /// The reverse of [#quoted].
    public static String unquoted(String printed) {
        return ESCAPE.matcher(printed).replaceAll(found -> Matcher.quoteReplacement(switch (found.group(1)) {
            case "" -> throw new IllegalArgumentException("with --escaped, a backslash begins \\\\, \\n, \\t or \\uXXXX");
            case "\\" -> "\\";
            case "n" -> "\n";
            case "t" -> "\t";
            default -> Character.toString(Integer.parseInt(found.group(1).substring(1), 16));
        }));
    }

    /// Whether it has no control codes but tabs and line breaks.
    public static boolean isProse(String text) {
        return !BINARY.matcher(text).find();
    }
}
