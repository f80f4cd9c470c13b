package io.leasehold.rdma;

import io.leasehold.rdma.text.HostPort;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Where a device listens for connections; what nodes publish and clients connect to.
///
/// Text form: `provider:host:port/device`, for example `soft:10.0.0.1:7471/5f3c9a2b11d04e88`. The device part lets a client that
/// lives in the same JVM find the device without the network; it may be absent (`soft:10.0.0.1:7471`) when a person types the address.
/// The provider may be absent too: `10.0.0.1:7471`.
///
/// @param provider name of the provider, as `soft`
/// @param host host name or IP address, IPv6 in brackets
/// @param port port, 0 if the device listens in its own JVM only
/// @param device identity of the device, 0 if unknown
public record EndpointAddress(String provider, String host, int port, long device) {
    private static final Pattern BUILT_IN_PROVIDER = Pattern.compile("(?i)soft|verbs");
    private static final Pattern BARE_IPV6 = Pattern.compile("\\p{XDigit}{0,4}:\\p{XDigit}{0,4}:.*:|\\p{XDigit}{0,4}::");

    /// Checks the parts.
    public EndpointAddress {
        if (provider.isEmpty() || provider.indexOf(':') >= 0) {
            throw new IllegalArgumentException("provider '" + provider + "' is empty or has a colon");
        }
        if (host.isEmpty() || host.indexOf('/') >= 0) {
            throw new IllegalArgumentException("host '" + host + "' is empty or has a slash");
        }
        if (port < 0 || port > 65_535) {
            throw new IllegalArgumentException("port " + port + " is outside 0 to 65535");
        }
    }

    /// Reads the text form; the provider of a plain `host:port` is `soft`.
    ///
    /// @throws IllegalArgumentException naming the text and the form expected
    public static EndpointAddress parse(String text) {
        return parse(text, "soft");
    }

    /// Reads the text form; the provider of a plain `host:port` is `defaultProvider`.
    ///
    /// @throws IllegalArgumentException naming the text and the form expected
    public static EndpointAddress parse(String text, String defaultProvider) {
        String address = text.strip();
        int slash = address.lastIndexOf('/');
        try {
            if (address.contains(",") || address.contains(";") || address.contains(" ")) {
                throw new IllegalArgumentException("it is a list of several values");
            }
            return slash < 0 ? parse(address, defaultProvider, 0)
                    : parse(address.substring(0, slash), defaultProvider, Long.parseUnsignedLong(address.substring(slash + 1), 16));
        } catch (IllegalArgumentException e) {
            String cause = e instanceof NumberFormatException ? "only a hexadecimal device id may follow a slash" : e.getMessage();
            throw new IllegalArgumentException("'" + text + "' is no endpoint address (" + cause
                    + "); expected provider:host:port/device or just host:port, as 10.0.0.1:7471", e);
        }
    }

    private static EndpointAddress parse(String address, String defaultProvider, long device) {
        int colon = address.indexOf(':');
        int portColon = address.lastIndexOf(':');
        if (colon < 0 || address.endsWith("]")) {
            throw new IllegalArgumentException("it has no port");
        }
        if (BARE_IPV6.matcher(address).lookingAt()) {
            throw new IllegalArgumentException("an IPv6 address needs brackets");
        }
        int port = HostPort.parsePort(address.substring(portColon + 1), 0);
        String first = address.substring(0, colon);
        boolean isBuiltIn = BUILT_IN_PROVIDER.matcher(first).matches();
        if (colon < portColon && !address.startsWith("[")) {
            String provider = isBuiltIn ? first.toLowerCase(Locale.ROOT) : first;
            return new EndpointAddress(provider, address.substring(colon + 1, portColon), port, device);
        }
        if (isBuiltIn) {
            throw new IllegalArgumentException("it has a provider and no host");
        }
        return new EndpointAddress(defaultProvider, HostPort.requireHost(address.substring(0, portColon)), port, device);
    }

    // The generated methods would take 20 ms to link, at the start of each client.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EndpointAddress that && port == that.port && device == that.device && host.equals(that.host)
                && provider.equals(that.provider);
    }

    @Override
    public int hashCode() {
        return ((provider.hashCode() * 31 + host.hashCode()) * 31 + port) * 31 + Long.hashCode(device);
    }

    @Override
    public String toString() {
        String address = provider + ':' + host + ':' + port;
        return device == 0 ? address : address + '/' + String.format(Locale.ROOT, "%016x", device);
    }
}
