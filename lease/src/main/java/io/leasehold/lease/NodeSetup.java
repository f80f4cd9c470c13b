package io.leasehold.lease;

import com.google.common.base.Preconditions;
import com.google.common.base.Splitter;
import io.leasehold.lease.internal.node.memory.PoolSize;
import io.leasehold.lease.internal.settings.NodeFlag;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Tls;
import io.leasehold.rdma.text.ByteSize;
import io.leasehold.rdma.text.HostPort;
import io.leasehold.rdma.text.TimeSpan;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The limits, the security and the monitor that the command line of a node asks for. Each method throws [IllegalArgumentException] with a
/// message that names the wrong option.
///
/// @param values of the options that [NodeArguments] does not read itself
record NodeSetup(Map<NodeFlag, String> values) {
    /// A control queue pair, one for calls, three for data, and those that replace them.
    private static final int QUEUE_PAIRS_PER_SESSION = 16;

    private <T> Optional<T> get(NodeFlag flag, Function<String, T> parser) {
        try {
            return Optional.ofNullable(values.get(flag)).map(parser);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(flag.option() + " " + e.getMessage(), e);
        }
    }

    static int count(String text) {
        Preconditions.checkArgument(text.matches("\\d{1,9}"), "%s is no number", text);
        return Integer.parseInt(text);
    }

    static Duration electionTimeout(String text) {
        return NodeSettings.builder().electionTimeout(TimeSpan.parse(text)).build().electionTimeout();
    }

    static boolean isOn(String text) {
        Preconditions.checkArgument(text.equals("on") || text.equals("off"), "'%s' is neither on nor off", text);
        return text.equals("on");
    }

    static int threads(String text) {
        return NodeSettings.builder().threads(count(text)).build().threads();
    }

    /// Applies the limits and terms, and sizes the device for them.
    NodeOptions limited(NodeOptions usual) {
        int sessions = get(NodeFlag.MAX_SESSIONS, NodeSetup::count).orElse(usual.maxSessions());
        int leases = get(NodeFlag.MAX_LEASES, NodeSetup::count).orElse(usual.maxLeases());
        NodeOptions options = usual.withLimits(sessions, leases,
                        get(NodeFlag.MAX_LEASES_PER_SESSION, NodeSetup::count).orElse(Math.min(leases, usual.maxLeasesPerSession())))
                .withTerms(get(NodeFlag.MAX_TERM, TimeSpan::parse).orElse(usual.maxTerm()),
                        get(NodeFlag.SESSION_TERM, TimeSpan::parse).orElse(usual.sessionTerm()));
        DeviceOptions device = usual.device();
        return options.withDevice(device.withMaxWindows(Math.max(device.maxWindows(), 2 * Math.max(leases, 4 * sessions)))
                .withMaxQueuePairs(Math.max(device.maxQueuePairs(), QUEUE_PAIRS_PER_SESSION * sessions)));
    }

    /// Reads the policy file, and watches it until the caller closes the [WatchedPolicy].
    AccessPolicy policy() {
        return get(NodeFlag.POLICY, Path::of).<AccessPolicy>map(WatchedPolicy::of).orElse(AccessPolicy.ALLOW_ALL);
    }

    /// Returns `null` if the node is to keep no state.
    @Nullable Path stateDirectory(@Nullable Path usual) {
        String given = values.get(NodeFlag.STATE_DIR);
        return given == null ? usual : given.equals("off") ? null : Path.of(given);
    }

    boolean isEphemeral() {
        return get(NodeFlag.EPHEMERAL_STATE, NodeSetup::isOn).orElse(false);
    }

    /// Checks what needs no file.
    void check(long memoryBytes) {
        for (NodeFlag flag : List.of(NodeFlag.TLS_KEY, NodeFlag.TLS_CA, NodeFlag.TOKENS)) {
            Preconditions.checkArgument(!values.containsKey(flag) || values.containsKey(NodeFlag.TLS_CERT), "%s needs --tls-cert",
                    flag.option());
        }
        Optional<?> _ = get(NodeFlag.ADVERTISE, HostPort::parse);
        Optional<?> _ = get(NodeFlag.ELECTION_TIMEOUT, NodeSetup::electionTimeout);
        Optional<?> _ = get(NodeFlag.THREADS, NodeSetup::threads);
        Optional<?> _ = get(NodeFlag.MAPPED_READS, NodeSetup::isOn);
        boolean _ = isEphemeral();
        Optional<?> _ = http();
        get(NodeFlag.POOLS, NodeSetup::withPools).ifPresent(settings -> PoolSize.checkFit(settings.build().pools(), memoryBytes));
    }

    /// Settings with the pools of a list such as `records:256:16m,pages:4k:64m`.
    static NodeSettings.Builder withPools(String list) {
        NodeSettings.Builder settings = NodeSettings.builder();
        for (String pool : Splitter.on(',').trimResults().split(list)) {
            List<String> fields = Splitter.on(':').trimResults().splitToList(pool);
            Preconditions.checkArgument(fields.size() == 3, "'%s' is not HINT:BLOCK:TOTAL, such as pages:4k:64m", pool);
            settings.pool(fields.get(0), ByteSize.parse(fields.get(1), PoolSize.BYTES_MAX),
                    ByteSize.parse(fields.get(2), PoolSize.BYTES_MAX));
        }
        return settings;
    }

    /// Reads the certificates and the tokens.
    NodeSettings.Builder builder() {
        NodeSettings.Builder settings = get(NodeFlag.POOLS, NodeSetup::withPools).orElseGet(NodeSettings::builder);
        get(NodeFlag.ADVERTISE, Function.identity()).ifPresent(settings::advertise);
        get(NodeFlag.ELECTION_TIMEOUT, NodeSetup::electionTimeout).ifPresent(settings::electionTimeout);
        get(NodeFlag.THREADS, NodeSetup::threads).ifPresent(settings::threads);
        get(NodeFlag.MAPPED_READS, NodeSetup::isOn).ifPresent(settings::mappedReads);
        get(NodeFlag.TLS_CERT, Path::of).ifPresent(chain -> {
            Tls.Builder tls = Tls.builder().certificate(chain, get(NodeFlag.TLS_KEY, Path::of).orElse(chain));
            get(NodeFlag.TLS_CA, Path::of).ifPresent(tls::trust);
            get(NodeFlag.TOKENS, Path::of).ifPresent(tls::acceptTokens);
            settings.tls(tls.build());
        });
        return settings;
    }

    Optional<InetSocketAddress> http() {
        return get(NodeFlag.HTTP, text -> {
            int colon = text.lastIndexOf(':');
            int port = HostPort.parsePort(text.substring(colon + 1), 0);
            return new InetSocketAddress(colon < 0 ? "127.0.0.1" : HostPort.requireHost(text.substring(0, colon)), port);
        });
    }

    /// Whether only this host reaches a listener at `host`.
    static boolean isLoopback(String host) {
        InetAddress address = new InetSocketAddress(host, 0).getAddress();
        return address != null && address.isLoopbackAddress();
    }
}
