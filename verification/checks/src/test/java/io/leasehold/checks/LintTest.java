package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class LintTest {
    @TempDir
    Path scratch;

    @Test
    void aNullDereferenceIsFound_inMainCodeOnly() throws IOException {
        String method = "int length(@org.jspecify.annotations.Nullable String text) { return text.length(); }";
        assertThat(lintSample(method, Lint.MAIN_CHECKS)).singleElement().asString().contains("[NullAway]");
        assertThat(lintSample(method, Lint.TEST_CHECKS)).isEmpty();
    }

    @Test
    void aWarningOfErrorProneIsAFinding() throws IOException {
        for (String checks : List.of(Lint.MAIN_CHECKS, Lint.TEST_CHECKS)) {
            assertThat(lintSample("private int unread;", checks)).singleElement().asString().contains("[UnusedVariable]");
        }
    }

    @Test
    void aSourceOnTheClassPathIsNotChecked() throws IOException {
        Files.writeString(Files.createDirectory(scratch.resolve("old")).resolve("Old.java"),
                "package old; public class Old { private int unread; }");
        assertThat(lintSample("private old.Old held;", Lint.TEST_CHECKS)).singleElement().asString().contains("'held'");
    }

    private List<String> lintSample(String member, String checks) throws IOException {
        Path sample = Files.writeString(scratch.resolve("Sample.java"), "package io.leasehold.sample; class Sample { " + member + " }");
        return Lint.check(List.of(sample), scratch + File.pathSeparator + Project.CLASS_PATH, checks);
    }
}
