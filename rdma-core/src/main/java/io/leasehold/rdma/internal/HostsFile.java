package io.leasehold.rdma.internal;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/// Reads the hosts file of the two resolvers that match names by case: the JDK's `jdk.net.hosts.file`, and the C library musl. With musl,
/// another spelling would even find in the DNS what the file is meant to hide.
final class HostsFile {
    private HostsFile() {
    }

    /// Returns the addresses of `host`, those of the JVM's preferred family first, or none if neither resolver is in use.
    static List<InetAddress> lookUp(String host) throws IOException {
        boolean hasMusl = Files.exists(Path.of("/lib/ld-musl-x86_64.so.1")) || Files.exists(Path.of("/lib/ld-musl-aarch64.so.1"));
        String file = System.getProperty("jdk.net.hosts.file", hasMusl ? "/etc/hosts" : "");
        if (file.isEmpty()) {
            return List.of();
        }
        Pattern entry = Pattern.compile("(?m)^\\h*([^\\s#]++)[^#\\n]*\\h" + Pattern.quote(host) + "(?![^\\s#])");
        boolean prefersSix = Boolean.getBoolean("java.net.preferIPv6Addresses");
        try (InputStream in = new FileInputStream(file)) {
            return entry.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8)).results()
                    .map(found -> InetAddress.ofLiteral(found.group(1)))
                    .sorted(Comparator.comparing(address -> (address instanceof Inet6Address) != prefersSix)).toList();
        } catch (IllegalArgumentException e) {
            throw new IOException(file + " has a malformed address for " + host, e);
        }
    }
}
