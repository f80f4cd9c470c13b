package io.leasehold.rdma.text;

import java.util.List;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A host with an optional port: `db1`, `db1:7471`, `::1` or `[::1]:7471`. Parsing never resolves a name.
///
/// @param host a host name or IP address, as it was written
/// @param port the port, if one was written
public record HostPort(String host, OptionalInt port) {
    private static final Pattern WITH_PORT = Pattern.compile("(\\[.*]|[^:]*):([^:]*)");
    private static final String IPV6 = "\\p{XDigit}*:\\p{XDigit}*:[\\p{XDigit}:.]*(%[^\\s\\]/]+)?";
    private static final Pattern HOST = Pattern.compile("[\\p{L}\\p{M}\\p{N}._-]+|" + IPV6 + "|\\[" + IPV6 + "]");
    private static final int PORT_MAX = 65_535;

    /// Parses `host` or `host:port`.
    ///
    /// @throws IllegalArgumentException naming the part that is wrong
    public static HostPort parse(String text) {
        List<String> parts = split(text.strip());
        return new HostPort(requireHost(parts.getFirst()),
                parts.size() == 1 ? OptionalInt.empty() : OptionalInt.of(parsePort(parts.getLast(), 0)));
    }

    /// This address with a port that was given separately, as by `--port`.
    ///
    /// @throws IllegalArgumentException if it already has a different port
    public HostPort withPort(int newPort) {
        if (port.orElse(newPort) != newPort) {
            throw new IllegalArgumentException(host + ":" + port.getAsInt() + " names another port than " + newPort + "; leave one out");
        }
        return new HostPort(host, OptionalInt.of(newPort));
    }

    /// Returns `text` if it has the form of a host name or an IP address.
    ///
    /// @throws IllegalArgumentException if it does not
    public static String requireHost(String text) {
        if (!HOST.matcher(text).matches()) {
            throw new IllegalArgumentException("'" + text + "' is no host; write a name or an IP address");
        }
        return text;
    }

    /// Parses a port from `min` to 65535.
    ///
    /// @throws IllegalArgumentException if `text` is anything else
    public static int parsePort(String text, int min) {
        int port;
        try {
            port = Integer.parseInt(text);
        } catch (NumberFormatException e) {
            port = -1;
        }
        if (port < min || port > PORT_MAX) {
            throw new IllegalArgumentException("'" + text + "' is no port; write a number from " + min + " to " + PORT_MAX);
        }
        return port;
    }

    /// The text that [#parse] reads.
    public String text() {
        return port.isEmpty() ? host : (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port.getAsInt();
    }

    /// The host, followed by the port if there is one; neither is checked.
    static List<String> split(String text) {
        Matcher parts = WITH_PORT.matcher(text);
        return parts.matches() ? List.of(parts.group(1), parts.group(2)) : List.of(text);
    }
}
