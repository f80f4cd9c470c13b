package io.leasehold.rdma.internal.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.rdma.Tls;
import io.leasehold.rdma.internal.NicClock;
import java.io.EOFException;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;

/// Secures a new connection, before the provider's own protocol begins. Each failure to authenticate is an [SSLException].
///
/// After the TLS handshake the dialler sends its token, and the acceptor its reason to refuse. Both are `length:u16` and up to 1,024 bytes
/// of UTF-8, and may be empty.
public final class Handshake {
    /// What a listener with TLS tells a peer without, in the provider's own protocol.
    public static final String TLS_REQUIRED = "the node requires TLS; connect with its CA, and with a token or a certificate";
    private static final System.Logger LOG = System.getLogger(Handshake.class.getName());
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(1);
    private static final AtomicLong NEXT_LOG_NANOS = new AtomicLong(NicClock.nanos());
    /// The JDK compares the whole key for each record, so the shorter key is cheaper for short records.
    private static final String PREFERRED_SUITE = "TLS_AES_128_GCM_SHA256";
    private static final byte HANDSHAKE_RECORD = 22;
    private static final int DRAINED_BYTES_MAX = 1 << 16;
    /// Only its message tells that the JDK, or [#checkName], has refused the name.
    private static final Pattern WRONG_NAME = Pattern.compile("No subject alternative|No name matching|Illegal given domain name");

    /// The peer has begun without TLS.
    public static final class PlainPeerException extends SSLException {
        private static final long serialVersionUID = 1;

        private final int firstByte;

        PlainPeerException(int firstByte) {
            super(TLS_REQUIRED);
            this.firstByte = firstByte;
        }

        /// The only byte that has been read.
        public int firstByte() {
            return firstByte;
        }
    }

    private Handshake() {
    }

    /// Verifies that the peer is `host`, and authenticates to it.
    public static TlsSocket dial(Tls tls, Socket plain, String host, int port, long deadlineNanos) throws IOException {
        SSLEngine engine = tls.context().createSSLEngine(host.replaceAll("^\\[|\\]$", ""), port);
        engine.setUseClientMode(true);
        SSLParameters parameters = parameters(engine);
        // The JDK's rule refuses each name with an underscore, and containers often have one.
        boolean hasUnderscore = host.contains("_") && !host.contains(":");
        parameters.setEndpointIdentificationAlgorithm(hasUnderscore ? null : "HTTPS");
        engine.setSSLParameters(parameters);
        TlsSocket socket = new TlsSocket(plain, new TlsRecords(engine, new byte[0]));
        String refusal;
        try {
            socket.handshake(deadlineNanos);
            X509Certificate certificate = validCertificate(engine);
            if (hasUnderscore) {
                checkName(certificate, host);
            }
            write(socket, tls.token().orElse(""));
            refusal = read(socket, deadlineNanos);
        } catch (SSLException e) {
            throw new SSLHandshakeException("TLS failed (" + e.getMessage() + "); " + advice(e, host), e);
        }
        if (!refusal.isEmpty()) {
            throw new SSLHandshakeException("the node refuses the client: " + refusal);
        }
        return socket;
    }

    private static void checkName(X509Certificate certificate, String host) throws SSLException {
        try {
            if (!ServerCertificate.lists(certificate, host)) {
                throw new SSLException("No name matching " + host + " found");
            }
        } catch (CertificateException e) {
            throw new SSLException("the names of the certificate are malformed", e);
        }
    }

    private static String advice(SSLException failure, String host) {
        return WRONG_NAME.matcher(String.valueOf(failure.getMessage())).find()
                ? "dial a name or address that the node's certificate lists, or add " + host + " to its subjectAltName"
                : "check that the node uses TLS, that each side trusts the other's CA, and that both certificates are valid";
    }

    /// Finds out who the peer is, if `tls` asks for that.
    ///
    /// @throws PlainPeerException if the first byte is not that of TLS
    public static TlsSocket accept(Tls tls, Socket plain, long deadlineNanos) throws IOException {
        TlsSocket.setDeadline(plain, deadlineNanos);
        int first = plain.getInputStream().read();
        if (first != HANDSHAKE_RECORD) {
            throw first < 0 ? new EOFException("the peer closed the connection") : new PlainPeerException(first);
        }
        SSLEngine engine = tls.context().createSSLEngine();
        engine.setUseClientMode(false);
        SSLParameters parameters = parameters(engine);
        parameters.setWantClientAuth(tls.acceptsCertificates());
        engine.setSSLParameters(parameters);
        TlsSocket socket = new TlsSocket(plain, new TlsRecords(engine, new byte[] {HANDSHAKE_RECORD}));
        try {
            socket.handshake(deadlineNanos);
            authenticate(tls, engine, socket, read(socket, deadlineNanos));
            return socket;
        } catch (SSLException e) {
            LOG.log(levelOfRefusal(), "refused a connection from {0}: {1}", plain.getRemoteSocketAddress(), e.getMessage());
            linger(plain, deadlineNanos);
            throw e;
        }
    }

    /// Whoever reaches the port can cause refusals, and must not fill a disk with them.
    private static Level levelOfRefusal() {
        long due = NEXT_LOG_NANOS.get();
        return NicClock.nanos() - due >= 0 && NEXT_LOG_NANOS.compareAndSet(due, NicClock.deadline(LOG_INTERVAL)) ? Level.INFO : Level.DEBUG;
    }

    private static SSLParameters parameters(SSLEngine engine) {
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(new String[] {"TLSv1.3"});
        parameters.setCipherSuites(Stream.of(parameters.getCipherSuites())
                .sorted(Comparator.comparing(suite -> !suite.equals(PREFERRED_SUITE))).toArray(String[]::new));
        return parameters;
    }

    private static void authenticate(Tls tls, SSLEngine engine, TlsSocket socket, String token) throws IOException {
        try {
            if (!token.isEmpty()) {
                String principal = tls.principalOf(token).orElseThrow(() -> new SSLException("the token is unknown"));
                socket.authenticateAs(principal, tls.admission(principal, token));
            } else if (tls.authenticates()) {
                String principal = Principals.commonName(validCertificate(engine));
                BooleanSupplier admission =
                        tls.admission(Stream.of(engine.getSession().getPeerCertificates()).map(X509Certificate.class::cast).toList());
                if (!admission.getAsBoolean()) {
                    throw new SSLPeerUnverifiedException("no trusted authority vouches for the certificate any more");
                }
                socket.authenticateAs(principal, admission);
            }
        } catch (SSLException e) {
            write(socket, e instanceof SSLPeerUnverifiedException
                    ? "it has sent no token, and no certificate from a CA that the node trusts"
                    : String.valueOf(e.getMessage()));
            throw e;
        }
        write(socket, "");
    }

    /// A resumed session skips the checks of the first, and the certificate may have expired since.
    private static X509Certificate validCertificate(SSLEngine engine) throws SSLException {
        X509Certificate certificate = (X509Certificate) engine.getSession().getPeerCertificates()[0];
        try {
            certificate.checkValidity();
            return certificate;
        } catch (CertificateException e) {
            throw new SSLException("the certificate is not valid now: " + e.getMessage(), e);
        }
    }

    /// Waits until a peer that was refused has closed its end. Closing with input unread could keep the reason from reaching it.
    public static void linger(Socket plain, long deadlineNanos) {
        byte[] sink = new byte[Principals.TEXT_BYTES_MAX];
        try {
            plain.shutdownOutput();
            for (int drained = 0, count = 0; count >= 0 && drained < DRAINED_BYTES_MAX; drained += count) {
                TlsSocket.setDeadline(plain, deadlineNanos);
                count = plain.getInputStream().read(sink);
            }
        } catch (IOException _) {
            // The connection is about to be closed anyway.
        }
    }

    private static void write(TlsSocket socket, String text) throws IOException {
        byte[] bytes = text.getBytes(UTF_8);
        socket.getOutputStream().write(ByteBuffer.allocate(Short.BYTES + bytes.length).putShort((short) bytes.length).put(bytes).array());
    }

    private static String read(TlsSocket socket, long deadlineNanos) throws IOException {
        int length = Short.toUnsignedInt(ByteBuffer.wrap(readFully(socket, Short.BYTES, deadlineNanos)).getShort());
        if (length > Principals.TEXT_BYTES_MAX) {
            throw new SSLException("the peer does not speak Leasehold's protocol within TLS");
        }
        return new String(readFully(socket, length, deadlineNanos), UTF_8);
    }

    private static byte[] readFully(TlsSocket socket, int length, long deadlineNanos) throws IOException {
        byte[] bytes = new byte[length];
        for (ByteBuffer into = ByteBuffer.wrap(bytes); into.hasRemaining();) {
            if (socket.read(into, deadlineNanos) < 0) {
                throw new EOFException("the peer closed the connection");
            }
        }
        return bytes;
    }
}
