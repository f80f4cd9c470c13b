package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.options.Options;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/// Each benchmark of the pieces runs with all its parameters, for a moment and in this process.
final class PiecesTest {
    /// An array of 64 bytes with its header, at least.
    @Test
    void aCallersAllocationsAreCounted() throws Exception {
        RunResult result = new Runner(options("MapGetBenchmark.array", "LOCAL")).runSingle();
        assertThat(allocated(result)).isGreaterThanOrEqualTo(80);
    }

    @ParameterizedTest
    @CsvSource({"LeaseDataPathBenchmark, LOCAL, 4", "LeaseWorkBenchmark, LOCAL, 13", "LeaseWorkBenchmark, SHARED_MEMORY, 13",
        "MapGetBenchmark, TCP, 2", "RecoveryBenchmark, LOCAL, 1", "RecoveryBenchmark, SHARED_MEMORY, 1", "RecoveryBenchmark, TCP, 1"})
    @Tag("long")
    void piecesRun(String benchmark, String link, int count) throws Exception {
        Collection<RunResult> results = new Runner(options(benchmark, link)).run();
        assertThat(results).hasSize(count).allSatisfy(result -> {
            assertThat(result.getPrimaryResult().getScore()).isPositive();
            assertThat(allocated(result)).isNotNegative();
        });
    }

    private static Options options(String benchmark, String link) {
        return new OptionsBuilder().include(benchmark).param("link", link).forks(0).addProfiler(CallerAllocation.class)
                .warmupIterations(0).measurementIterations(1).measurementTime(TimeValue.milliseconds(20)).shouldFailOnError(true)
                .verbosity(VerboseMode.SILENT).build();
    }

    private static double allocated(RunResult result) {
        return result.getSecondaryResults().get("caller.alloc.norm").getScore();
    }
}
