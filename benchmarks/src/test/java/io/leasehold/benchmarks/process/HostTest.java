package io.leasehold.benchmarks.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HostTest {
    @Test
    void whatAKilledRunHasLeftIsRemoved_andNothingElse(@TempDir Path directory) throws Exception {
        Process gone = new ProcessBuilder("true").start();
        gone.waitFor();
        Path left = Files.createDirectories(directory.resolve("leasehold-bench-" + gone.pid() + "-1/logs"));
        Files.createFile(left.resolve("redis.log"));
        Files.createFile(directory.resolve("leasehold-bench-" + gone.pid() + "-ring1"));
        Path outside = Files.createDirectories(directory.resolve("outside"));
        Files.createFile(outside.resolve("file"));
        Files.createSymbolicLink(directory.resolve("leasehold-bench-" + gone.pid() + "-link"), outside);
        Path own = Files.createDirectory(directory.resolve("leasehold-bench-" + ProcessHandle.current().pid() + "-1"));
        Path other = Files.createDirectory(directory.resolve("leasehold-bench-of-somebody"));

        Host.sweep(directory, Files.getOwner(directory));

        try (var paths = Files.list(directory)) {
            assertThat(paths).containsExactlyInAnyOrder(outside, own, other);
        }
        assertThat(outside.resolve("file")).exists();
    }

    @Test
    void aRunTellsWhoseItIs() throws Exception {
        try (Host host = Host.create()) {
            assertThat(host.directory().getFileName().toString()).startsWith("leasehold-bench-" + ProcessHandle.current().pid() + "-");
            Host.sweep(host.directory().getParent(), Files.getOwner(host.directory()));
            assertThat(host.directory()).exists();
        }
    }
}
