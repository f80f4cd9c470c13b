package io.leasehold.attack;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.QueuePairAddress;
import io.leasehold.rdma.internal.verbs.PeerInfo;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/// What the provider for libibverbs reads of its peers beside the connection of queue pairs.
public final class ExchangeDecoders {
    private ExchangeDecoders() {
    }

    /// All of them.
    public static List<Decoder> all() {
        var bytes = new ByteArrayOutputStream();
        try (var out = new DataOutputStream(bytes)) {
            new PeerInfo(new QueuePairAddress(new EndpointAddress("verbs", "10.0.0.1", 7471, 3), 17), 5, 1, new byte[16], 3, 16, 16, 100)
                    .write(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return List.of(new Decoder("queue pair by libibverbs", ExchangeDecoders::peer, List.of(bytes.toByteArray())));
    }

    private static void peer(byte[] bytes) {
        try {
            PeerInfo.read(new DataInputStream(new ByteArrayInputStream(bytes)));
        } catch (IOException e) {
            // Refused.
            return;
        }
    }
}
