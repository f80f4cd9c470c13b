package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Semaphores and elections meet the nodes of 0.5.0, which know nothing of them.
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class HoldsBesideReleaseTest {
    @ParameterizedTest
    @ValueSource(strings = {"alone", "durable", "half upgraded"})
    void theRefusalNamesTheReleaseNeeded_andLocksAndListsStillWork(String kind, @TempDir Path directory) throws IOException {
        List<Version> versions = kind.equals("half upgraded") ? List.of(Version.CURRENT, Version.V0_5_0) : List.of(Version.V0_5_0);
        try (TestCluster nodes = kind.equals("alone") ? Version.start(versions) : Version.startDurable(versions, directory)) {
            Leasehold client = nodes.connect();
            assertThat(client.lockBuilder("l").timeout(TestCluster.LONG).open().tryLock()).isTrue();

            assertThatIllegalArgumentException().isThrownBy(client.semaphore("s").permits(1).open()::tryAcquire)
                    .withMessageContaining("0.6.0");
            assertThatIllegalArgumentException().isThrownBy(() -> client.election("e", Codec.INT).open().join(1))
                    .withMessageContaining("0.6.0");
            assertThatIllegalArgumentException().isThrownBy(client.election("e", Codec.INT).open()::view).withMessageContaining("0.6.0");
            assertThat(client.list()).map(Object::toString).containsExactly("lock 'l'");
        }
    }
}
