package io.leasehold.rdma.internal.verbs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.QueuePairState;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.Tls;
import io.leasehold.testsupport.Certificates;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Connection set-up with TLS between devices on a [FakeCard].
@Timeout(60)
@Tag("system")
final class HandshakeFactoryTest {
    private static final String TOKEN = "secret-0123456789";
    private static final Duration TIMEOUT = Duration.ofSeconds(8);
    private static Tls client;
    private static Tls server;

    private final List<RdmaDevice> devices = new ArrayList<>();
    private final BlockingQueue<String> admitted = new LinkedBlockingQueue<>();
    private EndpointAddress address;

    @BeforeAll
    static void issue(@TempDir Path folder) {
        Certificates authority = new Certificates(folder);
        Certificates.Pair own = authority.issue("node");
        client = Tls.builder().trust(authority.authority()).token(TOKEN).build();
        server = Tls.builder().certificate(own.certificate(), own.key()).acceptToken("alice", TOKEN).build();
    }

    private RdmaDevice open(Tls tls) {
        devices.add(VerbsDevice.open(new FakeCard(FakeCard.Model.MLX5), DeviceOptions.verbs().withDevice("fake0"), tls));
        return devices.getLast();
    }

    private static QueuePair queuePairOf(RdmaDevice device) {
        CompletionQueue completions = device.createCompletionQueue(1024);
        return device.allocateProtectionDomain().createQueuePair(QueuePairOptions.of(completions, completions));
    }

    private QueuePair connect(Tls tls) {
        QueuePair queuePair = queuePairOf(open(tls));
        queuePair.connect(address, new byte[] {1}, TIMEOUT);
        return queuePair;
    }

    @BeforeEach
    void listen() {
        RdmaDevice device = open(server);
        address = device.listen(request -> {
            admitted.add(request.principal().orElse(""));
            request.accept(queuePairOf(device), new byte[0]);
        }).address();
    }

    @AfterEach
    void close() {
        devices.forEach(RdmaDevice::close);
    }

    @Test
    void theListenerLearnsWhoConnectsAndThePeerWhenItGoes() {
        QueuePair queuePair = connect(client);
        assertThat(queuePair.state()).isEqualTo(QueuePairState.RTS);
        connect(server);
        assertThat(admitted).containsExactly("alice", "");
        devices.getFirst().close();
        for (long end = System.nanoTime() + TIMEOUT.toNanos(); queuePair.state() != QueuePairState.ERR; Thread.onSpinWait()) {
            assertThat(end - System.nanoTime()).as("time left for the queue pair to fail").isPositive();
        }
    }

    @Test
    void aWrongTokenAndAPlainPeerAreRefused() {
        for (Tls tls : List.of(client.withToken(TOKEN + "x"), Tls.NONE)) {
            assertThatExceptionOfType(RdmaException.class).isThrownBy(() -> connect(tls)).matches(RdmaException::isAuthenticationFailure);
        }
        assertThat(admitted).isEmpty();
    }

    @Test
    void aPeerThatGuessesTheSecretOfTheProcessIsRefused() throws IOException {
        try (Socket socket = new Socket(address.host(), address.port())) {
            socket.getOutputStream().write(Arrays.copyOf(new byte[] {'S'}, 33));
            assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8)).contains("requires TLS");
        }
    }

    @Test
    void silentConnectionsMakeRoomForAnHonestOne() throws IOException {
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i < Connections.PENDING_MAX; i++) {
                silent.add(new Socket(address.host(), address.port()));
            }
            connect(client);
            silent.getFirst().setSoTimeout((int) TIMEOUT.toMillis());
            assertThat(silent.getFirst().getInputStream().read()).as("the oldest has gone").isEqualTo(-1);
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }
}
