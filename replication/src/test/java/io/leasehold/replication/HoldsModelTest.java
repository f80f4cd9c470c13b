package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Tier;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Has Spin search all states of `holds.pml`, the model of the rule by which a client relies on a hold.
@Timeout(600)
@Tag("system")
final class HoldsModelTest {
    @TempDir
    Path scratch;

    @Test
    void noRivalIsGrantedANameWhileAClientReliesOnIt() throws Exception {
        assertThat(new Spin(scratch).search("holds.pml", "TICK_MILLIS=" + Tier.of(2500, 1000), "-O0", "BFS")).contains("errors: 0")
                .doesNotContain("Search not completed", "too small");
    }

    @ParameterizedTest
    @ValueSource(strings = {"FROM_RESPONSE", "NO_MARGIN", "NO_NEW_COUNT", "STALE_GRANT", "REVIVAL", "STALE_EXPIRY", "NO_BAR"})
    void eachPartOfTheRuleIsNeeded(String variant) throws Exception {
        assertThat(new Spin(scratch).search("holds.pml", variant, "-O0", "BFS")).contains("assertion violated");
    }
}
