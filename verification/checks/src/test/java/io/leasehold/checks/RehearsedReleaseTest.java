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

/// Shows that the rehearsal can fail, by giving it the nodes of a release with a known fault.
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
}
