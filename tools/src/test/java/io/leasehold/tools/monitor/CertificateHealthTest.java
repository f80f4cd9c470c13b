package io.leasehold.tools.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeSettings;
import io.leasehold.rdma.Tls;
import io.leasehold.structures.Leasehold;
import io.leasehold.testsupport.Certificates;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("system")
final class CertificateHealthTest {
    @Test
    void aNodeIsUnhealthyOnceItsCertificateHasExpired(@TempDir Path folder) {
        Certificates.Pair own = new Certificates(folder).issue("node");
        Tls tls = Tls.builder().certificate(own.certificate(), own.key()).build();
        Instant expiry = tls.expiry().orElseThrow();
        AtomicReference<Instant> now = new AtomicReference<>(expiry.minus(Duration.ofHours(36)));
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(8 << 20), NodeSettings.builder().tls(tls).build());
                NodeView view = new NodeView(node, tls, Leasehold.builder().nodes(node.address().toString()).tls(tls).connect(),
                        now::get)) {
            assertThat(view.certificateDaysLeft()).contains(1.5);
            assertThat(view.trouble()).isEmpty();

            now.set(expiry.plus(Duration.ofHours(6)));
            assertThat(view.certificateDaysLeft()).contains(-0.25);
            assertThat(view.trouble()).isEqualTo("the node's certificate expired at " + expiry);
        }
    }
}
