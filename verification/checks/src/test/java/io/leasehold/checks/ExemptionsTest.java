package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
final class ExemptionsTest {
    private static final String RELEASED = "lease/src/main/java/a/Pace.java";
    private static final String MOVED = "lease/src/main/java/b/Pace.java";

    /// The test compares names, so that a line can follow its file into another module.
    @Test
    void theListNeverGrows() throws IOException {
        try (FileSystem release = Release.V0_1_0.sources()) {
            Multiset<String> released = names(Project.files(release.getPath("/"), ".java").stream());
            Multiset<String> listed = names(Exemptions.listed().stream().map(Path::of));
            assertThat(Multisets.difference(listed, released)).as("files added to lint-exempt.txt").isEmpty();
        }
    }

    @Test
    void aReleasedFileStaysExempt_whenItOrItsModuleMoves() {
        assertThat(newAmong(RELEASED)).isEmpty();
        assertThat(newAmong(MOVED)).isEmpty();
        assertThat(newAmong("library/" + MOVED)).isEmpty();
    }

    @Test
    void aNewFileIsChecked_whenItHasTheNameOfAReleasedOne() {
        assertThat(newAmong(RELEASED, MOVED)).containsExactly(MOVED);
        assertThat(newAmong("tools/src/main/java/a/Pace.java")).hasSize(1);
        assertThat(newAmong("lease/src/test/java/a/Pace.java")).hasSize(1);
        assertThat(newAmong(MOVED, "lease/src/main/java/c/Pace.java")).hasSize(2);
    }

    @Test
    void buildOutputIsIgnored_butAPackageNamedTargetIsNot() {
        assertThat(newAmong("lease/target/copy/src/main/java/A.java", ".cache/lease/src/main/java/A.java")).isEmpty();
        assertThat(newAmong("lease/src/main/java/target/A.java")).hasSize(1);
    }

    private static List<String> newAmong(String... present) {
        return Exemptions.newFiles(List.of(RELEASED), List.of(present)).stream().map(file -> file.path().toString()).toList();
    }

    private static Multiset<String> names(Stream<Path> files) {
        return HashMultiset.create(files.map(file -> file.getFileName().toString()).toList());
    }
}
