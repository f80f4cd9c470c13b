package io.leasehold.lease;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.base.Throwables;
import io.leasehold.lease.internal.protocol.ConnectionHello;
import io.leasehold.lease.internal.protocol.ConnectionHello.Role;
import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.Tls;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Certificates;
import io.leasehold.testsupport.Tier;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Who gets into a node with TLS, and as whom.
@Timeout(120)
@Tag("system")
final class AuthenticationTest {
    private static final String TOKEN = "token-of-alice-0123456789";
    private static final Duration TERM = Duration.ofSeconds(50);
    private static Certificates authority;
    private static Tls alice;
    private static Tls bob;
    private static Tls server;
    private static MemoryNode node;

    @BeforeAll
    static void start(@TempDir Path folder) {
        authority = new Certificates(folder);
        alice = trusting().token(TOKEN).build();
        bob = holding(authority.issue("bob")).build();
        server = holding(authority.issue("node")).acceptToken("alice", TOKEN).build();
        node = start(server);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static MemoryNode start(Tls tls) {
        AccessPolicy ownNames = (principal, target, _) -> target.kind() == AccessPolicy.Kind.SESSION || target.name().equals(principal);
        return MemoryNode.start(NodeOptions.ofMemory(32 << 20).withPolicy(ownNames), NodeSettings.builder().tls(tls).build());
    }

    private static Tls.Builder trusting() {
        return Tls.builder().trust(authority.authority());
    }

    private static Tls.Builder holding(Certificates.Pair pair) {
        return trusting().certificate(pair.certificate(), pair.key());
    }

    private static SessionOptions over(Link link) {
        return SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link));
    }

    private static void assertRefused(MemoryNode at, Tls tls, String cause) {
        assertThatThrownBy(() -> Session.connect(at.address(), SessionOptions.defaults(), tls).close())
                .isInstanceOf(AccessDeniedException.class).hasMessageContaining(cause);
    }

    @ParameterizedTest
    @EnumSource(names = {"TCP", "SHARED_MEMORY"})
    void thePrincipalComesFromTheTokenOrTheCertificate(Link link) {
        Map.of("alice", alice, "bob", bob).forEach((name, tls) -> {
            try (Session session = Session.connect(node.address(), over(link), tls)) {
                try (Lease lease = session.acquireWrite(session.openOrCreate(name, 64), TERM)) {
                    assertThat(lease.fetchAndAdd(0, 5) + 5).isEqualTo(lease.fetchAndAdd(0, 0));
                }
                assertThatThrownBy(() -> session.openOrCreate("carol", 64)).isInstanceOf(AccessDeniedException.class)
                        .hasMessageContaining("'" + name + "'");
            }
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"TCP", "SHARED_MEMORY"})
    void largeTransfersOfSeveralThreadsArriveUnchanged(Link link) throws Exception {
        try (Session session = Session.connect(node.address(), over(link), alice); var threads = Executors.newFixedThreadPool(3)) {
            List<Callable<Void>> transfers = IntStream.range(0, 3).<Callable<Void>>mapToObj(seed -> () -> {
                transfer(session, new Random(seed));
                return null;
            }).toList();
            for (Future<Void> done : threads.invokeAll(transfers)) {
                done.get();
            }
        }
    }

    private static void transfer(Session session, Random random) {
        int most = Tier.of(2 << 20, 4 << 20);
        RemoteAddress address = session.allocate(most);
        try (Lease lease = session.acquireWrite(address, most, TERM)) {
            for (int round = 0; round < Tier.of(11, 40); round++) {
                byte[] sent = new byte[round % 20 == 0 ? most : 1 + random.nextInt(1 << (8 + round % 11))];
                random.nextBytes(sent);
                lease.write(0, sent);
                byte[] read = new byte[sent.length];
                lease.read(0, MemorySegment.ofArray(read));
                assertThat(Arrays.mismatch(sent, read)).isEqualTo(-1);
            }
        }
        session.free(address);
    }

    @Test
    void aMissingTokenIsRefused() {
        assertRefused(node, trusting().build(), "no token");
    }

    @Test
    void aWrongTokenIsRefusedEvenWithAGoodCertificate() {
        assertRefused(node, alice.withToken(TOKEN + "x"), "the token is unknown");
        assertRefused(node, bob.withToken(TOKEN + "x"), "the token is unknown");
    }

    @Test
    void aPlainClientIsRefused() {
        assertRefused(node, Tls.NONE, "requires TLS");
    }

    @Test
    void aClientWithTlsRefusesAPlainNode() {
        try (MemoryNode plain = start(Tls.NONE)) {
            assertRefused(plain, alice, "check that the node uses TLS");
        }
    }

    @Test
    void anExpiredCertificateIsRefusedOnEitherSide() {
        Tls expired = holding(authority.issue("bob", "IP:127.0.0.1", -1)).build();
        assertRefused(node, expired, "certificate");
        // A node checks its certificate at its start, unless the device is the caller's.
        NodeOptions options = NodeOptions.ofMemory(32 << 20);
        try (RdmaDevice device = RdmaDevice.open(options.device(), expired); MemoryNode old = MemoryNode.start(device, options)) {
            assertRefused(old, bob, "validity check failed");
        }
    }

    @Test
    void aForeignCertificateIsRefusedOnEitherSide(@TempDir Path folder) {
        Tls foreign = holding(new Certificates(folder).issue("bob")).build();
        assertRefused(node, foreign, "no certificate from a CA that the node trusts");
        try (MemoryNode stranger = start(foreign)) {
            assertRefused(stranger, bob, "certification path");
        }
    }

    @Test
    void theCertificateOfAnotherHostIsRefused() {
        try (MemoryNode other = start(holding(authority.issue("127.0.0.1", "DNS:db1.example", 2)).build())) {
            assertRefused(other, bob, "127.0.0.1 found");
        }
    }

    @Test
    void aClaimedPrincipalIsRefused() {
        assertThatThrownBy(() -> Session.connect(node.address(), over(Link.TCP).withPrincipal("bob"), alice))
                .isInstanceOf(AccessDeniedException.class).hasMessageContaining("proved to be 'alice'");
        Session.connect(node.address(), over(Link.TCP).withPrincipal("alice"), alice).close();
    }

    @ParameterizedTest
    @EnumSource(names = {"TCP", "SHARED_MEMORY"})
    void nobodyJoinsTheSessionOfAnotherPrincipal(Link link) {
        UUID id = UUID.nameUUIDFromBytes(link.name().getBytes(UTF_8));
        byte[] calls = new ConnectionHello(Role.CALL, 0, id).encode();
        try (RawClient owner = new RawClient(node.address(), link, id, alice);
                RawClient other = new RawClient(node.address(), link, id, bob)) {
            owner.connectControl();
            owner.hello("", 0);
            for (String claimed : List.of("", "alice", "bob")) {
                other.connectControl();
                assertThat(other.hello(claimed, owner.welcome().nodeEpoch()))
                        .isInstanceOfSatisfying(Failed.class, refusal -> assertThat(refusal.reason()).isEqualTo(Reason.NOT_PERMITTED));
            }
            assertThatThrownBy(() -> other.connectData(0)).hasMessageContaining("does not know the session");
            assertThatThrownBy(() -> other.connectData(1, calls)).hasMessageContaining("does not know the session");
            owner.connectData(0);
            owner.connectData(1, calls);
            owner.activate(0, 1);
        }
    }

    @Test
    void noSecretIsInALogAnExceptionOrAText() {
        List<String> seen = new CopyOnWriteArrayList<>();
        Logger root = Logger.getLogger("io.leasehold");
        Level before = root.getLevel();
        Handler handler = new StreamHandler() {
            @Override
            public synchronized void publish(LogRecord record) {
                seen.add(new SimpleFormatter().format(record));
            }
        };
        root.setLevel(Level.ALL);
        root.addHandler(handler);
        try (Session session = Session.connect(node.address(), over(Link.TCP), alice)) {
            seen.add(List.of(session, alice, server, trusting().token(TOKEN), NodeSettings.builder().tls(server).build()).toString());
            for (String wrong : List.of(TOKEN + "x", TOKEN.repeat(100))) {
                seen.add(Throwables.getStackTraceAsString(
                        catchThrowable(() -> Session.connect(node.address(), over(Link.TCP), alice.withToken(wrong)))));
            }
            Await.until(TERM, "the refusal is logged", () -> seen.toString().contains("refused a connection"));
        } finally {
            root.removeHandler(handler);
            root.setLevel(before);
        }
        assertThat(seen.toString()).doesNotContain(TOKEN);
    }

    @Test
    @Tag("long")
    void unauthenticatedConnectionsAreLimitedInNumberAndTime() throws IOException {
        List<Socket> idle = new ArrayList<>();
        try {
            for (int i = 0; i < 400; i++) {
                idle.add(new Socket(node.address().host(), node.address().port()));
                idle.getLast().setSoTimeout(30_000);
                if (i % 2 == 1) {
                    // The first bytes of a handshake.
                    idle.getLast().getOutputStream().write(new byte[] {22, 3, 3});
                }
            }
            Session.connect(node.address(), over(Link.TCP), alice).close();
            for (Socket socket : idle) {
                try {
                    assertThat(socket.getInputStream().read()).isEqualTo(-1);
                } catch (SocketException _) {
                    // A reset ends it too, and a timeout is no such exception.
                }
            }
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }
}
