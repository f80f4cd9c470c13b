package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.checks.DurableClient.Step;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/// Has a release write the fixtures of [ReleasedFilesTest]. Node, client and `dump` all run on that release.
final class Recorder {
    private Recorder() {
    }

    /// Takes the name of a [Release], and refuses to replace its fixtures.
    public static void main(String[] words) throws IOException, InterruptedException {
        Release release = Release.valueOf(words[0]);
        assertThat(directoryOf(release)).doesNotExist();
        Path scratch = Files.createTempDirectory(Project.MODULE.resolve("target"), "recording");
        Version version = Version.of(release);
        try (TestCluster nodes = Version.startDurable(List.of(version), scratch);
                ReleasedClient client = ReleasedClient.of(release, DurableClient.class, Link.TCP, nodes.endpoints());
                ReleasedClient added = ReleasedClient.of(release, AddedClient.class, Link.TCP, nodes.endpoints());
                ReleasedClient revising = ReleasedClient.of(release, RevisingClient.class, Link.TCP, nodes.endpoints())) {
            // The snapshots get the first round and claim, and the logs the second.
            added.run(AddedClient.Step.WRITE_ROUND);
            added.run(AddedClient.Step.PASS_LOCK);
            revising.run(RevisingClient.Step.WRITE_ROUND);
            for (Step step : List.of(Step.WRITE_ROUND, Step.CLAIM, Step.OUTGROW_LOGS, Step.WRITE_ROUND, Step.CLAIM, Step.STORE_ARENA,
                    Step.LOCK, Step.UNLOCK, Step.READ)) {
                client.run(step);
            }
            for (AddedClient.Step step : AddedClient.Step.values()) {
                added.run(step);
            }
            revising.run(RevisingClient.Step.WRITE_ROUND);
            revising.run(RevisingClient.Step.READ);
            assertThat(Jvm.of("io.leasehold.tools.LeaseholdMain").classPath(version.classPath())
                    .arguments(List.of("dump", "--node", nodes.endpoints().getFirst(), scratch.resolve("dump"))).builder().inheritIO()
                    .start().waitFor()).isZero();
            // The node dies before its clients can release anything.
            nodes.killAll();
        }
        try (var out = new GZIPOutputStream(Files.newOutputStream(dumpOf(release)))) {
            Files.copy(scratch.resolve("dump"), out);
        }
        pack(scratch.resolve("node-0"), directoryOf(release));
    }

    static Path directoryOf(Release release) {
        return Project.MODULE.resolve("src/test/resources", release + "-data.zip");
    }

    static Path dumpOf(Release release) {
        return Project.MODULE.resolve("src/test/resources", release + ".dump.gz");
    }

    private static void pack(Path directory, Path zip) throws IOException {
        try (var out = new ZipOutputStream(Files.newOutputStream(zip)); var files = Files.walk(directory)) {
            for (Path file : files.skip(1).sorted().toList()) {
                out.putNextEntry(new ZipEntry(directory.relativize(file) + (Files.isDirectory(file) ? "/" : "")));
                if (Files.isRegularFile(file)) {
                    Files.copy(file, out);
                }
            }
        }
    }
}
