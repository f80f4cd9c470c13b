package io.leasehold.rdma;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.rdma.internal.tls.Handshake;
import io.leasehold.rdma.internal.tls.Pem;
import io.leasehold.rdma.internal.tls.ServerCertificate;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/// How a device secures its TCP connections with TLS 1.3, and how its peers prove who they are. Immutable.
///
/// ```java
/// Tls client = Tls.builder().trust(Path.of("ca.pem")).token(System.getenv("LEASEHOLD_TOKEN")).build();
/// Tls node = Tls.builder().certificate(Path.of("node.pem"), Path.of("node.key")).acceptTokens(Path.of("tokens")).build();
/// ```
///
/// TLS carries all traffic of the TCP link. Over shared memory and RDMA it carries only the set-up of each connection. Devices of one JVM
/// that have the same instance trust each other, and use the local link without authentication.
public final class Tls {
    /// Connections are neither encrypted nor authenticated.
    public static final Tls NONE = new Tls(null, null, false, Map.of(), null);
    private static final int TOKEN_BYTES_MIN = 16;
    private static final int PRINCIPAL_BYTES_MAX = 255;

    private final @Nullable SSLContext context;
    private final @Nullable X509Certificate certificate;
    private final boolean acceptsCertificates;
    /// By the digests of the tokens, so the time of a lookup tells nothing about them.
    private final Map<String, String> principals;
    private final @Nullable String token;

    private Tls(@Nullable SSLContext context, @Nullable X509Certificate certificate, boolean acceptsCertificates,
            Map<String, String> principals, @Nullable String token) {
        this.context = context;
        this.certificate = certificate;
        this.acceptsCertificates = acceptsCertificates;
        this.principals = principals;
        this.token = token;
    }

    /// Returns a builder that trusts the JDK's authorities, and has no certificate and no token.
    public static Builder builder() {
        return new Builder();
    }

    /// Whether this is not [#NONE].
    public boolean isEnabled() {
        return context != null;
    }

    /// Whether the device has a certificate, which it needs to listen.
    public boolean hasCertificate() {
        return certificate != null;
    }

    /// The principal that the device's own certificate stands for, if it has a common name.
    public Optional<String> commonName() {
        try {
            return certificate == null ? Optional.empty() : Optional.of(Handshake.commonName(certificate));
        } catch (SSLException _) {
            return Optional.empty();
        }
    }

    /// When peers stop accepting the device's own certificate, if it has one.
    public Optional<Instant> expiry() {
        return Optional.ofNullable(certificate).map(List::of).map(ServerCertificate::expiry);
    }

    /// Whether a listener takes the certificates of its CA as proof.
    public boolean acceptsCertificates() {
        return acceptsCertificates;
    }

    /// Whether a listener admits only peers that prove who they are. Otherwise it only encrypts.
    public boolean authenticates() {
        return acceptsCertificates || !principals.isEmpty();
    }

    /// The principal for whom a listener accepts a token.
    public Optional<String> principalOf(String presented) {
        return Optional.ofNullable(principals.get(digest(presented)));
    }

    /// The token that the device presents when it dials.
    public Optional<String> token() {
        return Optional.ofNullable(token);
    }

    /// The same with another token. [#NONE] becomes a client that trusts the JDK's authorities, since a token never travels without TLS.
    public Tls withToken(String secret) {
        return isEnabled() ? new Tls(context, certificate, acceptsCertificates, principals, checkToken(secret))
                : builder().token(secret).build();
    }

    /// The JDK's context with the certificate and the trusted authorities.
    ///
    /// @throws IllegalStateException if this is [#NONE]
    public SSLContext context() {
        if (context == null) {
            throw new IllegalStateException("TLS is not enabled");
        }
        return context;
    }

    /// Whether an authenticated principal may have this name: 1 to 255 bytes without control characters.
    public static boolean isPrincipal(String name) {
        return !name.isEmpty() && name.getBytes(UTF_8).length <= PRINCIPAL_BYTES_MAX && name.chars().noneMatch(Character::isISOControl);
    }

    private static String checkToken(String secret) {
        int bytes = secret.getBytes(UTF_8).length;
        if (bytes < TOKEN_BYTES_MIN || bytes > Handshake.TEXT_BYTES_MAX) {
            throw new IllegalArgumentException("a token must have " + TOKEN_BYTES_MIN + " to " + Handshake.TEXT_BYTES_MAX
                    + " bytes; make one with `openssl rand -hex 24`");
        }
        return secret;
    }

    private static String digest(String secret) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(secret.getBytes(UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    /// Shows no secret.
    @Override
    public String toString() {
        return isEnabled() ? "TLS 1.3" : "no TLS";
    }

    /// Collects the settings. A method that takes a file reads it at once. It throws [java.io.UncheckedIOException] if it cannot, and
    /// [IllegalArgumentException] if the file is malformed. Not thread-safe.
    public static final class Builder {
        private List<X509Certificate> chain = List.of();
        private @Nullable PrivateKey key;
        private List<X509Certificate> authorities = List.of();
        private final Map<String, String> principals = new HashMap<>();
        private @Nullable String token;

        private Builder() {
        }

        /// Sets the device's own certificate. That of a node must list the host names or addresses that clients dial. That of a client
        /// has its principal as the common name.
        ///
        /// @param chainFile PEM: the certificate, and then any intermediate ones
        /// @param keyFile PEM: its RSA, EC or EdDSA key, unencrypted; it may be the same file
        public Builder certificate(Path chainFile, Path keyFile) {
            List<X509Certificate> read = Pem.certificates(chainFile);
            key = Pem.privateKey(keyFile, read.getFirst().getPublicKey());
            chain = read;
            return this;
        }

        /// Trusts only the authorities in a PEM file. A node then also admits each client that has a certificate from one of them.
        public Builder trust(Path authoritiesFile) {
            authorities = Pem.certificates(authoritiesFile);
            return this;
        }

        /// Sets the token that a client presents, of 16 to 1,024 bytes. It takes precedence over a certificate.
        public Builder token(String secret) {
            token = checkToken(secret);
            return this;
        }

        /// Has a node admit the client that presents `secret` as `principal`. A principal may have several tokens.
        public Builder acceptToken(String principal, String secret) {
            return acceptDigest(principal, digest(checkToken(secret)));
        }

        /// Calls [#acceptToken] for each line `PRINCIPAL TOKEN` of a file. In place of a token it may have `sha256:` and the token's
        /// digest.
        public Builder acceptTokens(Path file) {
            int before = principals.size();
            TokenFile.read(file, this::acceptToken, this::acceptDigest);
            if (principals.size() == before) {
                // The node would admit everybody.
                throw new IllegalArgumentException(file + " has no token");
            }
            return this;
        }

        private Builder acceptDigest(String principal, String digest) {
            if (!isPrincipal(principal) || !digest.matches("[0-9a-f]{64}")) {
                throw new IllegalArgumentException("a principal must have 1 to 255 bytes of text, and a digest 64 hexadecimal digits");
            }
            if (!principals.computeIfAbsent(digest, _ -> principal).equals(principal)) {
                throw new IllegalArgumentException("another principal has the same token");
            }
            return this;
        }

        /// Returns the settings, which any number of devices may share.
        public Tls build() {
            try {
                SSLContext context = SSLContext.getInstance("TLSv1.3");
                context.init(keys().getKeyManagers(), trusted().getTrustManagers(), null);
                return new Tls(context, chain.isEmpty() ? null : chain.getFirst(), !authorities.isEmpty(), Map.copyOf(principals), token);
            } catch (GeneralSecurityException | IOException e) {
                throw new IllegalArgumentException("the certificates cannot be used: " + e.getMessage(), e);
            }
        }

        private KeyManagerFactory keys() throws GeneralSecurityException, IOException {
            KeyStore store = emptyStore();
            if (key != null) {
                store.setKeyEntry("own", key, new char[0], chain.toArray(X509Certificate[]::new));
            }
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, new char[0]);
            return keys;
        }

        private TrustManagerFactory trusted() throws GeneralSecurityException, IOException {
            KeyStore store = emptyStore();
            for (X509Certificate authority : authorities) {
                store.setCertificateEntry("authority " + store.size(), authority);
            }
            TrustManagerFactory trusted = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trusted.init(authorities.isEmpty() ? null : store);
            return trusted;
        }

        /// The store never leaves memory. PKCS12 would spend a tenth of a second on deriving a key to protect it.
        private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, null);
            return store;
        }
    }
}
