package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.Child;
import io.leasehold.testsupport.Jvm;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Shows that the rehearsal can fail, by giving it the nodes of a release with a known fault, and has it mix the clients of two releases.
@Timeout(600)
@ExtendWith(ReleasesFirst.class)
@Tag("system")
final class RehearsedReleaseTest {
    @Test
    void itFindsThat040TakesACopyForItsMember(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Jvm jvm = Child.small(Jvm.of("io.leasehold.trials.rehearsal.RehearseMain")).options("-Djava.io.tmpdir=" + directory)
                .arguments("--seed=39341", "--only=clone", "--minutes=0", "--shorten=0", "--release", Version.V0_4_0.classPath());
        try (Child rehearsal = new Child(jvm.builder().redirectOutput(output.toFile()))) {
            int status = rehearsal.process().waitFor();
            assertThat(Files.readString(output)).contains("copied=[1, 2], originals=STOPPED")
                    .containsPattern("production has (taken the copy at|lost the orders)");
            assertThat(status).isEqualTo(1);
        }
    }

    /// The first seed draws volatile nodes, and the second durable ones.
    @ParameterizedTest
    @CsvSource({"1061, cut", "5609, restart-all"})
    void aClientOf050AndCurrentOnesShareALock(long seed, String action, @TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Jvm jvm = Child.small(Jvm.of("io.leasehold.trials.rehearsal.RehearseMain")).options("-Djava.io.tmpdir=" + directory)
                .arguments("--seed=" + seed, "--only=" + action, "--minutes=0", "--shorten=0", "--verbose", "--released-client",
                        Version.V0_5_0.classPath());
        try (Child rehearsal = new Child(jvm.builder().redirectOutput(output.toFile()))) {
            int status = rehearsal.process().waitFor();
            assertThat(Files.readString(output)).contains("passed seed " + seed).containsPattern("the released client has held \\S+ [1-9]");
            assertThat(status).isZero();
        }
    }
}
