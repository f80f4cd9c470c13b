package io.leasehold.rdma.internal.verbs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.QueuePairAddress;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Pins the exchange that connects verbs queue pairs to the bytes that the release wrote.
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class RecordedExchangeTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final PeerInfo PEER = new PeerInfo(new QueuePairAddress(new EndpointAddress("verbs", "127.0.0.1", 0, 1), 2), 6, 7,
            HEX.parseHex("00000000000000000000ffff7f000001"), 3, 4, 5, 8);
    /// A request of [#PEER] to any device, with a timeout of a minute and the private data "hi".
    private static final String REQUEST =
            "0000004d014c48564200010000000000000000000000000000000100093132372e302e302e31000000000002000000060007000000000000"
            + "00000000ffff7f000001030405000000080000ea6000026869";

    @Test
    void frameTypesKeepTheirCodes() {
        assertThat(List.of(Exchange.REQUEST, Exchange.ACCEPT, Exchange.REJECT, Exchange.READY, Exchange.ASK, Exchange.TELL, Exchange.JOIN,
                Exchange.JOINED, Exchange.BYE, Exchange.UP)).containsExactly(1, 2, 3, 4, 5, 6, 7, 8, 9, 10);
    }

    @Test
    void aRequestKeepsItsBytes() throws IOException {
        String written = written(exchange -> exchange.send(Exchange.REQUEST, body -> {
            body.writeLong(0);
            PEER.write(body);
            body.writeInt(60_000);
            body.writeUTF("hi");
        }));
        assertThat(written).isEqualTo(REQUEST);
    }

    @Test
    void aQueuePairDescriptionKeepsItsBytes() throws IOException {
        String hex =
                "0000003d064c4856420001000000000000000100093132372e302e302e3100000000000200000006000700000000000000000000ffff7f00"
                + "000103040500000008";
        assertThat(written(exchange -> exchange.send(Exchange.TELL, PEER::write))).isEqualTo(hex);
        var body = new DataInputStream(new ByteArrayInputStream(HEX.parseHex(hex)));
        body.skipNBytes(11); // length, type, magic and version
        assertThat(PeerInfo.read(body)).usingRecursiveComparison().isEqualTo(PEER);
    }

    @Test
    void theCausesOfADisconnectionKeepTheirBytes() throws IOException {
        String written = written(exchange -> {
            // Sending needs no queue pair.
            Attachment attachment = new Attachment(null, exchange);
            attachment.say(Bond.Cause.GONE, "a");
            attachment.say(Bond.Cause.ACCESS_REFUSED, "b");
            attachment.say(Bond.Cause.REQUEST_REFUSED, "c");
        });
        assertThat(written).isEqualTo("0000000b094c485642000100000161000000050901000162000000050902000163");
    }

    @Test
    void aListenerUnderstandsTheRecordedRequest() throws IOException {
        try (VerbsDevice device = VerbsDevice.open(new FakeVerbs(), DeviceOptions.verbs().withAddress("127.0.0.1", 0));
                var listener = device.listen(asked -> asked.reject(new String(asked.privateData(), UTF_8) + asked.remote().number()));
                Socket socket = new Socket(listener.address().host(), listener.address().port())) {
            socket.getOutputStream().write(HEX.parseHex(REQUEST));
            // A REJECT with the reason "hi2".
            assertThat(HEX.formatHex(socket.getInputStream().readAllBytes())).isEqualTo("0000000c034c48564200010003686932");
        }
    }

    private interface Sender {
        void send(Exchange exchange) throws IOException;
    }

    private static String written(Sender sender) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket peer = new Socket(server.getInetAddress(), server.getLocalPort())) {
            try (Exchange exchange = new Exchange(server.accept())) {
                sender.send(exchange);
            }
            return HEX.formatHex(peer.getInputStream().readAllBytes());
        }
    }
}
