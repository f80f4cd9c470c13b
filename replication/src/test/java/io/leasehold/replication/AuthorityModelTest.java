package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Has Spin search all states of `authority.pml`, the model of the rule for one-sided reads.
@Timeout(600)
final class AuthorityModelTest {
    @TempDir
    Path scratch;

    private String search(String variant) throws IOException, InterruptedException {
        try (InputStream model = getClass().getResourceAsStream("/authority.pml")) {
            Files.copy(model, scratch.resolve("authority.pml"));
        }
        run("spin", "-D" + variant, "-a", "authority.pml");
        run("gcc", "-O1", "-w", "-DSAFETY", "-DCOLLAPSE", "-o", "pan", "pan.c");
        return run("./pan", "-w24");
    }

    private String run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).directory(scratch.toFile()).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    @Test
    void noReadIsStale() throws Exception {
        assertThat(search("WHOLE_RULE")).contains("errors: 0").doesNotContain("Search not completed", "too small");
    }

    @ParameterizedTest
    @ValueSource(strings = {"NO_WAIT", "NO_DRIFT_MARGIN", "NO_GATE_TERM", "NO_FINAL_CHECK", "NO_WAIT_AFTER_SNAPSHOT"})
    @Tag("long")
    void eachPartOfTheRuleIsNeeded(String variant) throws Exception {
        assertThat(search(variant)).contains("assertion violated");
    }
}
