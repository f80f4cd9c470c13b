package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.NativeServer;
import io.leasehold.benchmarks.process.Poll;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.Quorum;
import io.leasehold.testsupport.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Three etcd members, of which none runs at first. Members may be started concurrently.
public final class EtcdCluster implements Quorum {
    private static final String PROGRAM = "etcd";
    private static final int TIMEOUT_MILLIS = 5000;

    private final Host host;
    private final List<String> options;
    private final List<URI> clientUrls = unusedUrls();
    private final List<URI> peerUrls = unusedUrls();
    private final Map<Integer, NativeServer> members = new ConcurrentHashMap<>();

    public EtcdCluster(Host host, List<String> options) {
        this.options = options;
        this.host = host;
    }

    /// Why it cannot run here, if so.
    public static Optional<String> obstacle() {
        return NativeServer.find(PROGRAM).isPresent() ? Optional.empty()
                : Optional.of("etcd is not installed; the package etcd-server has it");
    }

    private static List<URI> unusedUrls() {
        return Stream.generate(() -> URI.create("http://" + NativeServer.LOOPBACK + ":" + Ports.unused())).limit(MEMBERS).toList();
    }

    @Override
    public void start(int member) throws IOException {
        NativeServer former = members.remove(member);
        if (former != null) {
            former.close();
        }
        String name = "etcd-" + member;
        URI clients = clientUrls.get(member);
        String all = IntStream.range(0, MEMBERS).mapToObj(i -> "etcd-" + i + "=" + peerUrls.get(i)).collect(Collectors.joining(","));
        members.put(member, NativeServer.start(name, PROGRAM, host, clients.getPort(), Stream.concat(Stream.of("--name=" + name,
                "--data-dir=" + host.directory().resolve(name), "--listen-client-urls=" + clients, "--advertise-client-urls=" + clients,
                "--listen-peer-urls=" + peerUrls.get(member), "--initial-advertise-peer-urls=" + peerUrls.get(member),
                "--initial-cluster=" + all), options.stream()).toList()));
    }

    /// A client of the leader alone, which spares etcd the forwarding of requests.
    public Connector leaderOnly() throws IOException {
        return new EtcdConnector(List.of(clientUrls.get(awaitLeader())));
    }

    /// A client that survives the death of any member.
    public Connector allMembers() {
        return new EtcdConnector(clientUrls);
    }

    @Override
    public int awaitLeader() throws IOException {
        AtomicInteger leader = new AtomicInteger();
        Poll.until("all members of etcd are healthy and have a leader", () -> {
            leader.set(-1);
            for (int member = 0; member < MEMBERS; member++) {
                // The health check is a read through the log, so a member that passes it has caught up.
                if (!get(member, "/health").contains("\"true\"")) {
                    return false;
                }
                if (get(member, "/metrics").contains("\netcd_server_is_leader 1")) {
                    leader.set(member);
                }
            }
            return leader.get() >= 0;
        });
        return leader.get();
    }

    private String get(int member, String path) throws IOException {
        URLConnection connection = clientUrls.get(member).resolve(path).toURL().openConnection(Proxy.NO_PROXY);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        try (InputStream body = connection.getInputStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Override
    public long pid(int member) {
        return Objects.requireNonNull(members.get(member)).pid();
    }

    @Override
    public String settings() {
        return MEMBERS + " etcd members, " + (options.isEmpty() ? "default settings" : options) + ", through jetcd (gRPC)";
    }

    /// A leader that is asked to stop first tries to hand over to members that are stopping too, which takes seconds.
    @Override
    public void close() {
        members.values().forEach(NativeServer::kill);
    }
}
