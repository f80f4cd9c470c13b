package io.leasehold.examples.crawl;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class AuditTest {
    @Test
    void itFindsAnExceededLimitAndAMissingMessage(@TempDir Path data) throws InterruptedException {
        try (Leasehold client = Leasehold.embedded(data)) {
            Audit first = new Audit(client, "overlap", 1, InstantSource.system());
            Audit second = new Audit(client, "overlap", 1, InstantSource.system());
            first.claim("leaders", 1, 10, 20);
            second.claim("leaders", 1, 20, 30);
            assertThat(first.report()).isTrue();
            second.claim("leaders", 1, 19, 20);
            assertThat(first.report()).isFalse();

            Audit reader = new Audit(client, "loss", 1, InstantSource.system());
            client.topic("loss.claims", Codec.ofRecord(Audit.Claim.class)).open()
                    .publish(new Audit.Claim(new UUID(0, 0), 2, "leaders", 1, 10, 20));
            assertThat(reader.report()).isFalse();
        }
    }
}
