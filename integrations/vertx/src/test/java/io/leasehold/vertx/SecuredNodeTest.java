package io.leasehold.vertx;

import static io.leasehold.vertx.Instances.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.rdma.Tls;
import io.leasehold.rig.TestCluster;
import io.leasehold.testsupport.Certificates;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class SecuredNodeTest {
    private static final String TOKEN = "token-of-the-shop-0123456789";

    @TempDir
    static Path directory;
    private static Certificates authority;
    private static TestCluster nodes;

    private final Instances instances = new Instances();

    @BeforeAll
    static void startNode() {
        authority = new Certificates(directory);
        Certificates.Pair own = authority.issue("node");
        Tls tls = Tls.builder().certificate(own.certificate(), own.key()).trust(authority.authority()).acceptToken("shop", TOKEN).build();
        nodes = TestCluster.inMemory(1).memory(256 << 20).settings(settings -> settings.tls(tls)).startAll();
    }

    @AfterAll
    static void stopNode() {
        nodes.close();
    }

    @AfterEach
    void close() {
        instances.close();
    }

    private static Path fileWith(String token) throws IOException {
        return Files.writeString(Files.createTempFile(directory, "token", ""), token + "\n");
    }

    /// Starts an instance that trusts the node's authority, unless the keys and values say otherwise.
    private Instances.Instance start(Object... keysAndValues) {
        JsonObject settings = instances.settings().put("nodes", nodes.list()).put("tls-ca", authority.authority().toString());
        for (int i = 0; i < keysAndValues.length; i += 2) {
            settings.put((String) keysAndValues[i], keysAndValues[i + 1].toString());
        }
        return instances.start(new LeaseholdClustering(settings));
    }

    @Test
    void aTokenOrACertificateAdmitsAnInstance() throws IOException {
        Certificates.Pair till = authority.issue("till");
        Instances.Instance byToken = start("principal", "shop", "token-file", fileWith(TOKEN));
        Instances.Instance byCertificate = start("tls-cert", till.certificate(), "tls-key", till.key());

        byToken.serve("service");
        await(byToken.map("stock").put("tea", 7));

        assertThat(byCertificate.ask("service")).isEqualTo(byToken.id());
        assertThat(await(byCertificate.map("stock").get("tea"))).isEqualTo(7);
    }

    /// A refusal is not retried, so it does not end as a timeout.
    @Test
    void wrongCredentialsFailTheStart_andTheErrorSaysWhich() throws IOException {
        Path good = fileWith(TOKEN);
        Path wrong = fileWith(TOKEN + "x");
        Path otherAuthority = new Certificates(directory).authority();

        assertThatThrownBy(() -> start("token-file", wrong)).isInstanceOf(AccessDeniedException.class)
                .hasMessageContaining("the token is unknown").hasMessageNotContaining(TOKEN);
        assertThatThrownBy(this::start).isInstanceOf(AccessDeniedException.class).hasMessageContaining("no token");
        assertThatThrownBy(() -> start("token-file", good, "principal", "ops")).isInstanceOf(AccessDeniedException.class)
                .hasMessageContaining("has proved to be 'shop'");
        assertThatThrownBy(() -> start("token-file", good, "tls-ca", otherAuthority)).isInstanceOf(AccessDeniedException.class)
                .hasMessageContaining("certificate");
        assertThatThrownBy(() -> start("tls-ca", "")).isInstanceOf(AccessDeniedException.class).hasMessageContaining("TLS");
        for (String key : new String[] {"token-file", "tls-ca", "tls-cert"}) {
            assertThatThrownBy(() -> start(key, directory.resolve("missing"))).hasMessageContaining("missing");
        }
    }
}
