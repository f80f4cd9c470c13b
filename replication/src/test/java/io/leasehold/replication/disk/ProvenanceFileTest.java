package io.leasehold.replication.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class ProvenanceFileTest {
    private static final byte[] CONTENTS = {1, 2, 3};

    @TempDir
    Path root;
    private Path file;

    @BeforeEach
    void write() throws IOException {
        ProvenanceFile.write(root, true, CONTENTS);
        file = root.resolve("provenance");
    }

    @Test
    void aRenameOrOtherPermissionsMakeNoCopy() throws IOException {
        Path elsewhere = Files.createDirectory(root.resolve("elsewhere"));
        assertThat(Files.move(file, elsewhere.resolve("provenance")).toFile().setReadOnly()).isTrue();

        ProvenanceFile found = ProvenanceFile.read(elsewhere);

        assertThat(found.isCopy()).isFalse();
        assertThat(found.isInPlace()).isEqualTo(OS.LINUX.isCurrentOs());
        assertThat(found.contents()).isEqualTo(CONTENTS);
    }

    @Test
    void aBackupThatIsWrittenOverTheFileIsACopy() throws IOException {
        byte[] backup = Files.readAllBytes(file);
        ProvenanceFile.write(root, true, CONTENTS);

        Files.write(file, backup);

        assertThat(ProvenanceFile.read(root)).matches(found -> found.isCopy() && !found.isInPlace());
    }

    @Test
    void aDirectoryThatNoMemberHasCalledIsNotInPlace() throws IOException {
        ProvenanceFile.write(root, false, CONTENTS);

        assertThat(ProvenanceFile.read(root)).matches(found -> !found.isCopy() && !found.isInPlace());
    }

    @Test
    void anyDamageCountsAsACopy() throws IOException {
        byte[] whole = Files.readAllBytes(file);
        for (int at = 0; at < whole.length; at++) {
            byte[] flipped = whole.clone();
            flipped[at] ^= (byte) 0x80;
            for (byte[] damaged : List.of(flipped, Arrays.copyOf(whole, at))) {
                Files.write(file, damaged);
                assertThat(ProvenanceFile.read(root)).matches(found -> found.isCopy() && found.contents().length == 0);
            }
        }
    }
}
