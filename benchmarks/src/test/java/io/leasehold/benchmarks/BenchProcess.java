package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Jvm;
import java.nio.charset.StandardCharsets;

/// Runs the benchmark program in a process of its own.
final class BenchProcess {
    private BenchProcess() {
    }

    /// Returns its output, and requires it to succeed.
    static String run(String... arguments) throws Exception {
        Process bench = Jvm.of(Bench.class).shortLived().arguments(arguments).start();
        try {
            String output = new String(bench.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(bench.waitFor()).as(output).isZero();
            return output;
        } finally {
            bench.destroyForcibly();
        }
    }
}
