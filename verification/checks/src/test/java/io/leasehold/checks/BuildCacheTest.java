package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BuildCacheTest {
    @TempDir
    Path directory;

    private Path get(Duration later, String input, BuildCache.Maker maker) throws IOException {
        return new BuildCache(directory, InstantSource.offset(InstantSource.system(), later)).get("file", List.of(input), maker);
    }

    @Test
    void aFileIsMadeOnceForItsInputs_andGoesWhenNobodyUsesIt() throws IOException {
        Path used = get(Duration.ZERO, "a", file -> Files.writeString(file, "first"));
        Path unused = get(Duration.ZERO, "b", file -> Files.writeString(file, "second"));
        assertThat(unused).hasContent("second");

        assertThat(get(BuildCache.UNUSED_MAX.plusDays(1), "a", Files::createFile)).isEqualTo(used).hasContent("first");
        assertThat(unused).doesNotExist();
    }

    @Test
    void nothingRemainsOfABuildThatBrokeOff() throws IOException {
        assertThatThrownBy(() -> get(Duration.ZERO, "a", file -> {
            Files.writeString(file, "half");
            throw new IOException("killed");
        })).hasMessage("killed");

        assertThat(get(Duration.ZERO, "a", Files::createFile)).isEmptyFile();
    }
}
