package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

final class SizeConverterTest {
    private static Object values(String command, String text) {
        return Bench.commandLine().parseArgs(command, "--values", text).subcommand().matchedOption("--values").getValue();
    }

    @Test
    void valueLengthsTakeUnits() {
        assertThat(values("structures", "64,1.5k")).isEqualTo(List.of(64, 1536));
        assertThat(values("scaling", "4KiB")).isEqualTo(4096);
        assertThatThrownBy(() -> values("scaling", "4g")).hasMessageContainingAll("--values", "4g is no whole number of bytes up to");
    }
}
