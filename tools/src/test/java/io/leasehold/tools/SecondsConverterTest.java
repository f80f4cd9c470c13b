package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SecondsConverterTest {
    @ParameterizedTest
    @CsvSource({"10, 10", "0.5, 0.5", "-1, -1", "10s, 10", "250ms, 0.25", "1.5m, 90", "1d, 86400"})
    void aBareNumberCountsSeconds_andAUnitIsHeeded(String text, double seconds) {
        assertThat(new SecondsConverter().convert(text)).isEqualTo(seconds);
    }

    /// Each option is checked before any node is asked.
    @Test
    void eachOptionInSecondsTakesAUnit() {
        List<String> errors = new ArrayList<>();
        errors.add(Shell.execute("rebalance", "--wait", "1500ms").err());
        errors.add(Shell.execute("members", "remove", "1", "--wait", "1500ms").err());
        errors.add(Shell.execute("status", "--timeout", "1500ms").err());
        errors.add(Shell.execute("top", "--interval", "1x").err());
        assertThat(errors.subList(0, 3)).allSatisfy(error -> assertThat(error).contains("'1500ms' is no whole number of seconds"));
        assertThat(errors.getLast()).contains("1x").doesNotContain("double");
    }
}
