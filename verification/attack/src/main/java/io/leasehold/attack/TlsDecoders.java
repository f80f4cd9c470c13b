package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;
import static io.leasehold.attack.RendezvousDecoders.file;
import static io.leasehold.attack.RendezvousDecoders.text;

import com.google.common.primitives.Bytes;
import io.leasehold.rdma.Tls;
import io.leasehold.rdma.internal.tls.Handshake;
import io.leasehold.rdma.internal.tls.Pem;
import io.leasehold.rdma.internal.tls.Principals;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.logging.Level;
import java.util.logging.Logger;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/// What is read of PEM files, and of a peer that has not yet proved who it is. No network is used.
final class TlsDecoders {
    /// The Ed25519 key that is all zeros. A fixed key lets `--input` repeat a finding.
    private static final String KEY = "-----BEGIN PRIVATE KEY-----\n"
            + Base64.getEncoder().encodeToString(HexFormat.of().parseHex("302e020100300506032b657004220420" + "00".repeat(32)))
            + "\n-----END PRIVATE KEY-----\n";
    /// Self-signed with that key, for localhost and for a hundred years.
    private static final String CERTIFICATE = """
            -----BEGIN CERTIFICATE-----
            MIHmMIGZoAMCAQICAQEwBQYDK2VwMA8xDTALBgNVBAMMBG5vZGUwIBcNMjYxMjI2
            MTEyOTM0WhgPMjEyNjEyMDIxMTI5MzRaMA8xDTALBgNVBAMMBG5vZGUwKjAFBgMr
            ZXADIQA7aie8zrakLWKjqNAqbw1zZTIVdx3iQ6Y6wEihi1naKaMYMBYwFAYDVR0R
            BA0wC4IJbG9jYWxob3N0MAUGAytlcANBAJPuXb995Y9YjV8Us3DsETZIDPAY78lh
            Zn09Sodr6d9reqMeHJKDJd/W6JOQ4C+kQz5Kp3qDaWZm7KzHLBUPoAc=
            -----END CERTIFICATE-----
            """;
    private static final String TOKEN = "0123456789abcdef";
    private static final byte[] TOKEN_MESSAGE = text("\0\20" + TOKEN);
    private static final byte[] ADMISSION = new byte[2];
    private static final long NEVER = Long.MAX_VALUE;
    /// The field keeps the logger, and so its level, from being collected.
    private static final Logger REFUSALS = Logger.getLogger(Handshake.class.getName());
    private static final PublicKey OWNER = fromPem(file -> Pem.certificates(file).getFirst().getPublicKey());
    private static final Tls NODE = fromPem(file -> Tls.builder().certificate(file, file).acceptToken("shop", TOKEN).build());
    private static final Tls CLIENT = fromPem(file -> Tls.builder().trust(file).build());

    private TlsDecoders() {
    }

    static List<Decoder> all() {
        REFUSALS.setLevel(Level.OFF);
        return List.of(new Decoder("PEM certificates", bytes -> file(bytes, TlsDecoders::certificates), List.of(text(CERTIFICATE))),
                new Decoder("PEM key", bytes -> file(bytes, file -> Pem.privateKey(file, OWNER)), List.of(text(KEY),
                        text("-----BEGIN EC PRIVATE KEY-----\nMAMCAQE=\n-----END EC PRIVATE KEY-----"))),
                new Decoder("TLS records", TlsDecoders::records, List.of(HexFormat.of().parseHex("1603010006010000020303"))),
                new Decoder("token of a handshake", TlsDecoders::token, List.of(TOKEN_MESSAGE)),
                new Decoder("refusal of a handshake", TlsDecoders::refusal, List.of(ADMISSION, text("\0\2no"))));
    }

    private static <T> T fromPem(Function<Path, T> reading) {
        List<T> read = new ArrayList<>();
        try {
            file(text(CERTIFICATE + KEY), file -> read.add(reading.apply(file)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return read.getFirst();
    }

    private static void certificates(Path file) {
        for (X509Certificate certificate : Pem.certificates(file)) {
            try {
                promise(Tls.isPrincipal(Principals.commonName(certificate)), "a common name is a principal");
            } catch (SSLException _) {
                // It stands for nobody.
            }
        }
    }

    private static Optional<String> admitted(ScriptedPeer peer) {
        try (peer) {
            return Optional.of(Handshake.accept(NODE, peer, NEVER).principal().orElse(""));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static void records(byte[] bytes) throws IOException {
        promise(admitted(new ScriptedPeer(null, bytes)).isEmpty(), "no fixed bytes complete a handshake");
    }

    private static void token(byte[] bytes) throws IOException {
        SSLEngine client = CLIENT.context().createSSLEngine();
        client.setUseClientMode(true);
        Optional<String> expected = Bytes.indexOf(bytes, TOKEN_MESSAGE) == 0 ? Optional.of("shop") : Optional.empty();
        promise(admitted(new ScriptedPeer(client, bytes)).equals(expected), "the token admits its principal, and nothing else admits");
    }

    private static void refusal(byte[] bytes) throws IOException {
        SSLEngine node = NODE.context().createSSLEngine();
        node.setUseClientMode(false);
        boolean admits = Arrays.equals(bytes, 0, Math.min(bytes.length, ADMISSION.length), ADMISSION, 0, ADMISSION.length);
        try (ScriptedPeer peer = new ScriptedPeer(node, bytes)) {
            Handshake.dial(CLIENT, peer, "localhost", 1, NEVER).close();
            promise(admits, "only an empty reason admits");
        } catch (IOException e) {
            promise(!admits, "an empty reason admits, and this did not: " + e);
        }
    }
}
