package io.leasehold.replication.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rig.disk.Disk;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// A watermark on a simulated disk that [refuses what Windows does][Disk#refuseAsWindows].
@EnabledOnOs(OS.LINUX)
@Timeout(120)
@Tag("system")
final class WindowsWatermarkTest {
    public static void main(String[] arguments) throws IOException {
        Path root = Path.of(arguments[0]);
        Files.createDirectories(GroupFiles.current(GroupFiles.of(root, 1)));
        Files.createDirectories(GroupFiles.watermarks(root));
        try (Watermark watermark = Watermark.open(root, 1)) {
            Files.writeString(GroupFiles.watermark(root, 1), "damaged");
            watermark.mend();
            watermark.keepSnapshot(7);
        }
    }

    @Test
    void aDamagedWatermarkIsReplacedWhileItIsInUse(@TempDir Path root) throws Exception {
        Disk disk = new Disk(root.resolve("disk"));
        disk.refuseAsWindows();
        Path files = root.resolve("disk/files");
        ProcessBuilder child = Jvm.of(WindowsWatermarkTest.class).options("-Dos.name=Windows 11").arguments(files.toString()).builder();
        child.environment().putAll(disk.environment(Disk.compileLibrary(root)));

        assertThat(child.inheritIO().start().waitFor()).isZero();
        assertThat(disk.hits()).as("refused calls").isZero();
        assertThat(Mark.read(GroupFiles.watermark(files, 1)).snapshotIndex).isEqualTo(7);
    }
}
