package io.leasehold.rdma.internal.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "shared memory needs Linux")
final class SharedDirectoryTest {
    @TempDir
    private Path root;

    @Test
    void aDirectoryThatNeverWasIsNotMade() throws IOException {
        SharedDirectory.remember(root.resolve("nowhere")).restore();
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void itComesBackWithItsOwner_andThatOfAnotherUserIsRefused() throws IOException {
        assumeTrue(Files.getAttribute(root, "unix:uid").equals(0), "only root can give a directory away");
        Path path = Files.setAttribute(Files.createDirectory(root.resolve("shm")), "unix:uid", 1001);
        SharedDirectory directory = SharedDirectory.remember(path);
        Files.delete(path);
        directory.restore();
        assertThat(Files.getAttribute(path, "unix:uid")).isEqualTo(1001);
        Files.setAttribute(path, "unix:uid", 1002);
        assertThatIOException().isThrownBy(directory::restore).withMessageContaining("another user");
    }
}
