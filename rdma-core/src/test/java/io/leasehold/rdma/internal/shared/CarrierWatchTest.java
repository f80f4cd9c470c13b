package io.leasehold.rdma.internal.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Jvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CarrierWatchTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 2000})
    void aProcessThatHangsInClassLoadingGoesOn_andGetsItsParallelismBack(int loaders, @TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process process = Jvm.of(HangingProcess.class).options("-Djdk.virtualThreadScheduler.parallelism=1")
                .arguments(Integer.toString(loaders)).builder().redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertThat(process.waitFor(Duration.ofMinutes(2))).as("the process ends").isTrue();
        } finally {
            process.destroyForcibly();
        }

        assertThat(Files.readString(output)).contains("parallelism 1");
        // The warning shows that the process did hang. Later JDKs go on by themselves.
        assertThat(Files.readString(output).contains("JDK-8369019")).isEqualTo(Runtime.version().feature() == 25);
    }
}
