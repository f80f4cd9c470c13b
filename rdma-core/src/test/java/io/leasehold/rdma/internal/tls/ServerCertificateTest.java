package io.leasehold.rdma.internal.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.Tls;
import io.leasehold.testsupport.Certificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A node finds fault with its certificate exactly if a client does.
@Timeout(60)
@Tag("system")
final class ServerCertificateTest {
    private static final long NEVER = Long.MAX_VALUE;
    private static Certificates authority;

    @BeforeAll
    static void create(@TempDir Path folder) {
        authority = new Certificates(folder);
    }

    /// The connection is on loopback, whichever host the client believes to have dialled.
    private static void dial(Certificates.Pair node, String host) throws IOException {
        Tls own = Tls.builder().certificate(node.certificate(), node.key()).build();
        try (ExecutorService thread = Executors.newSingleThreadExecutor();
                ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket dialled = new Socket(port.getInetAddress(), port.getLocalPort());
                Socket accepted = port.accept()) {
            Future<?> _ = thread.submit(() -> Handshake.accept(own, accepted, NEVER));
            Handshake.dial(Tls.builder().trust(authority.authority()).build(), dialled, host, port.getLocalPort(), NEVER).close();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            db1       | subjectAltName=DNS:db1         | -1 | it expired at
            db1       | extendedKeyUsage=clientAuth    |  2 | lacks serverAuth
            db1       | keyUsage=keyAgreement          |  2 | lacks digitalSignature
            db1       | 1.2.3.4=critical,ASN1:NULL     |  2 | unknown critical extension
            My node   | subjectAltName=URI:urn:db1     |  2 | names no host
            127.0.0.1 | basicConstraints=CA:FALSE      |  2 | names no host
            """)
    void aDefectIsNamed(String name, String extension, int days, String defect) {
        Certificates.Pair node = authority.issueWith(name, extension, days);
        assertThat(ServerCertificate.defect(Pem.certificates(node.certificate()), Instant.now()).orElseThrow()).contains(defect);
        assertThatThrownBy(() -> dial(node, name)).isInstanceOf(SSLException.class);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            db1      | extendedKeyUsage=critical,serverAuth | db1
            db1      | keyUsage=critical,digitalSignature   | db1
            My node  | subjectAltName=IP:127.0.0.1          | 127.0.0.1
            My node  | subjectAltName=DNS:app_db_1          | App_DB_1.
            My node  | subjectAltName=DNS:*.shop.example    | db_1.shop.example
            app_db_1 | basicConstraints=CA:FALSE            | app_db_1
            """)
    void aGoodCertificateIsAccepted(String name, String extension, String host) throws IOException {
        Certificates.Pair node = authority.issueWith(name, extension, 2);
        assertThat(ServerCertificate.defect(Pem.certificates(node.certificate()), Instant.now())).isEmpty();
        dial(node, host);
    }

    @Test
    void aNameThatIsNotListedGetsTheRightAdvice() {
        Certificates.Pair node = authority.issue("app_db_2", "DNS:app_db_1,DNS:*.shop.example,DNS:*.example", 2);
        for (String host : List.of("app_db_2", "a_b.c.shop.example", "a_b.example", "db2", "127.0.0.1")) {
            assertThatThrownBy(() -> dial(node, host)).hasMessageContaining("add " + host + " to its subjectAltName");
        }
    }

    @Test
    void theDatesOfTheCertificateAndOfItsIntermediateCount() {
        List<X509Certificate> chain = Pem.certificates(authority.intermediate(1).issue("node").certificate());
        Instant expiry = chain.getLast().getNotAfter().toInstant();
        assertThat(ServerCertificate.expiry(chain)).isEqualTo(expiry);
        assertThat(ServerCertificate.defect(chain, expiry)).isEmpty();
        assertThat(ServerCertificate.defect(chain, expiry.plusSeconds(1))).contains("that of its issuer expired at " + expiry);
        assertThat(ServerCertificate.defect(chain, Instant.EPOCH).orElseThrow()).contains("it is not valid before");
    }
}
