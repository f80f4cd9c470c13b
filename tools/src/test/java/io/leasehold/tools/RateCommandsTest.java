package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteRateLimiter;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The commands on a rate limiter.
@Tag("system")
@Timeout(120)
final class RateCommandsTest {
    @Test
    void aLimiterIsConfigured_andKeepsItsCountsThroughDumpsOfBothDrivers(@TempDir Path root) {
        try (TestCluster cluster = TestCluster.durable(root, 1).startAll()) {
            Leasehold client = cluster.connect();
            Shell shell = new Shell(cluster.list());
            assertThat(client.rateLimiter("logins", Codec.UTF_8).rate(5, Duration.ofHours(1)).open().tryAcquire("ann", 5)).isTrue();
            assertThat(shell.ok("ls")).containsPattern("logins +rate-limiter");

            for (int replicas : new int[] {1, 0}) {
                int permits = 7 - replicas;
                assertThat(shell.ok("configure", "logins", "--permits", permits)).contains("permits: " + permits);
                Path dump = root.resolve(replicas + ".dump");
                shell.ok("dump", dump);
                shell.ok("destroy", "logins");
                shell.ok("restore", dump, "--replicas", replicas);

                assertThat(shell.ok("info", "logins").lines())
                        .contains("replicas: " + replicas, "permits: " + permits, "periodMillis: 3600000", "keys: 1");
                try (RemoteRateLimiter<String> limiter = client.rateLimiter("logins", Codec.UTF_8).open()) {
                    assertThat(limiter.attempt("ann", permits).remaining()).isEqualTo(permits - 5);
                }
            }
            shell.fails(2, "takes only --permits", "configure", "logins", "--capacity", 3);
        }
    }
}
