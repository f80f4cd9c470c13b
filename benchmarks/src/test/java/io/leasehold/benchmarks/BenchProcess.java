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
        return outputOf(Jvm.of(Bench.class).shortLived().arguments(arguments).start(), 0);
    }

    /// Returns its output and its errors, and requires it to fail.
    static String fail(String... arguments) throws Exception {
        return outputOf(Jvm.of(Bench.class).shortLived().arguments(arguments).builder().redirectErrorStream(true).start(), 1);
    }

    private static String outputOf(Process bench, int status) throws Exception {
        try {
            String output = new String(bench.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(bench.waitFor()).as(output).isEqualTo(status);
            return output;
        } finally {
            bench.destroyForcibly();
        }
    }
}
