package io.leasehold.rdma.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class ConfigFileTest {
    @Test
    void refusesAPipeThatNeverEnds(@TempDir Path folder) throws IOException, InterruptedException {
        Path pipe = folder.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
        Process writer = new ProcessBuilder("sh", "-c", "exec yes >pipe").directory(folder.toFile()).start();
        try {
            assertThatThrownBy(() -> ConfigFile.read(pipe, "hosts")).isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(pipe + " is larger than 1 MiB");
        } finally {
            writer.destroyForcibly();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {" ", "a", "a ", ",", ":", "]:", "\""})
    void aHugeLineDoesNotHangTheReader(String part, @TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("huge"), "[" + part.repeat(500_000) + "x");
        assertThat(ConfigFile.read(file, "hosts").rows()).hasSize(1);
    }
}
