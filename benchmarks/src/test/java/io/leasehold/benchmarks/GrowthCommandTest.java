package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class GrowthCommandTest {
    @Test
    @Tag("long")
    void aKindIsMeasured() throws Exception {
        assertThat(BenchProcess.run("growth", "--kinds", "work queue", "--items", "5000", "--turns", "1", "--turn-millis", "20"))
                .containsPattern("work queue, 5,000 to 50,000: memory [0-9.]+ times .* time [0-9.]+ times");
    }

    @Test
    void anUnknownKindIsRefused() {
        assertThat(Bench.commandLine().execute("growth", "--kinds", "heap")).isEqualTo(2);
    }
}
