package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Has Spin search all states of `authority.pml` and `mapped.pml`, the models of the rules for one-sided and for mapped reads.
@Timeout(600)
@Tag("system")
final class AuthorityModelTest {
    @TempDir
    Path scratch;

    @Test
    void noReadIsStale() throws Exception {
        assertThat(new Spin(scratch).search("authority.pml", "WHOLE_RULE", "-O1", "COLLAPSE")).contains("errors: 0")
                .doesNotContain("Search not completed", "too small");
    }

    /// A search ends at its first stale read. Each takes the order of processes or transitions that leads there soon.
    @ParameterizedTest
    @CsvSource({"NO_WAIT, T_REVERSE", "NO_DRIFT_MARGIN, P_REVERSE", "NO_GATE_TERM, T_REVERSE", "NO_FINAL_CHECK, T_REVERSE",
        "NO_WAIT_AFTER_SNAPSHOT, T_REVERSE"})
    void eachPartOfTheRuleIsNeeded(String variant, String order) throws Exception {
        assertThat(new Spin(scratch).search("authority.pml", variant, "-O0", order)).contains("assertion violated");
    }

    @Test
    void noMappedReadIsStaleOrForeign() throws Exception {
        assertThat(new Spin(scratch).search("mapped.pml", "WHOLE_RULE", "-O1", "COLLAPSE")).contains("errors: 0")
                .doesNotContain("Search not completed", "too small");
    }

    @ParameterizedTest
    @ValueSource(strings = {"NO_BLOCK_CHECK", "NO_PASS_CHECK", "NO_LAYOUT_CHECK", "NO_DEADLINE", "NO_WAIT", "NO_LEAD", "NO_SESSION_CHECK"})
    void eachPartOfTheRuleForMappedReadsIsNeeded(String variant) throws Exception {
        assertThat(new Spin(scratch).search("mapped.pml", variant, "-O0", "COLLAPSE")).contains("assertion violated");
    }
}
