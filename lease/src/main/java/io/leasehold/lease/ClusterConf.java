package io.leasehold.lease;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.text.ConfigFile;
import io.leasehold.rdma.text.HostPort;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The hosts of a cluster, as a `cluster.conf` names them: a line for each, with host, port and role.
///
/// ```
/// # host      port  role     provider
/// 10.0.0.1    7471  memory
/// 10.0.0.2    7471  memory   verbs
/// 10.0.0.9    0     client
/// ```
/// Memory nodes are numbered from 0 on, in the order of their lines. The provider is `soft` if none is named.
/// [ConfigFile] describes separators, comments and the header row.
///
/// @param hosts in the order of the lines
public record ClusterConf(List<Host> hosts) {
    /// What a host does.
    public enum Role {
        /// It runs a memory node.
        MEMORY,
        /// It runs programs that use the memory.
        CLIENT
    }

    /// One line.
    ///
    /// @param host host name or IP address
    /// @param port port of the memory node; 0 for none
    /// @param role what it does
    /// @param provider what serves its memory, as `soft`
    public record Host(String host, int port, Role role, String provider) {
        private EndpointAddress address() {
            return new EndpointAddress(provider, host, port, 0);
        }
    }

    /// Keeps the list as it is.
    public ClusterConf {
        hosts = List.copyOf(hosts);
    }

    /// The addresses of the memory nodes, by number.
    public List<EndpointAddress> memoryNodes() {
        return hosts.stream().filter(host -> host.role == Role.MEMORY).map(Host::address).toList();
    }

    /// Reads a file.
    ///
    /// @throws IllegalArgumentException if the file is malformed; the message names the file, the line and the remedy
    /// @throws UncheckedIOException if the file cannot be read
    public static ClusterConf read(Path file) {
        return of(ConfigFile.read(file, "a line with host, port and role for each host"));
    }

    static ClusterConf of(ConfigFile file) {
        List<Host> hosts = new ArrayList<>();
        Map<String, Integer> linesOfNodes = new HashMap<>();
        for (ConfigFile.Row row : file.rows()) {
            Host host = file.parse(row, ClusterConf::host);
            if (host.role == Role.MEMORY) {
                String address = host.host.toLowerCase(Locale.ROOT) + ":" + host.port;
                Integer earlier = linesOfNodes.putIfAbsent(address, row.line());
                if (earlier != null) {
                    throw file.malformed(row.line(), "the memory node " + address + " is on line " + earlier + " too; remove one of them");
                }
            }
            hosts.add(host);
        }
        if (linesOfNodes.isEmpty()) {
            throw file.incomplete("no host has the role memory; add a line as 10.0.0.1 7471 memory");
        }
        return new ClusterConf(hosts);
    }

    private static Host host(List<String> fields) {
        if (fields.size() < 3 || fields.size() > 4 || fields.getFirst().isEmpty()) {
            throw new IllegalArgumentException((fields.getFirst().isEmpty() ? "there is no host" : fields.size() + " fields")
                    + "; write host, port and role, as 10.0.0.1 7471 memory, and begin a comment with #");
        }
        Role role = switch (fields.get(2).toLowerCase(Locale.ROOT)) {
            case "memory" -> Role.MEMORY;
            case "client" -> Role.CLIENT;
            default -> throw new IllegalArgumentException("'" + fields.get(2) + "' is no role; write memory or client");
        };
        Host host = new Host(fields.getFirst(), HostPort.parsePort(fields.get(1), role == Role.MEMORY ? 1 : 0), role,
                fields.size() == 4 ? provider(fields.get(3)) : "soft");
        // Nothing connects to a client, so its host and provider are only labels.
        if (role == Role.MEMORY) {
            HostPort.requireHost(host.host);
            if (!host.provider.matches("\\p{L}[^:/]*")) {
                throw new IllegalArgumentException("'" + host.provider + "' is no provider; write soft or verbs");
            }
        }
        return host;
    }

    /// The names of third-party providers are case-sensitive.
    private static String provider(String name) {
        return name.matches("(?i)soft|verbs") ? name.toLowerCase(Locale.ROOT) : name;
    }
}
