package io.leasehold.trials;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Tier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Lincheck, a tool that others wrote, finds nothing wrong with the map and the queue, and finds what is: see [LincheckRun].
final class LincheckTest {
    private static final int PATIENCE_SECONDS = 600;

    @Test
    @Tag("long")
    void shortScenariosAreLinearizable(@TempDir Path folder) throws Exception {
        Path output = folder.resolve("output");
        Jvm jvm = Jvm.of(LincheckRun.class).options("-XX:+EnableDynamicAgentLoading", "--sun-misc-unsafe-memory-access=allow");
        Process process = (Tier.isQuick() ? jvm.shortLived() : jvm).builder()
                .redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            boolean hasEnded = process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS);
            assertThat(Files.readString(output)).as("ended: %s", hasEnded).contains("map\n", "queue\n", "fault found\n");
        } finally {
            process.destroyForcibly();
        }
    }
}
