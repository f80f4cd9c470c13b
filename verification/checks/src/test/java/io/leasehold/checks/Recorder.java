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
    /// The clocks do not reach these tokens before the year 2109.
    static final long TOKEN_FLOOR = 8_900_000_000_000_000L;

    private Recorder() {
    }

    /// Takes the name of a [Release], and refuses to replace its fixtures.
    public static void main(String[] words) throws IOException, InterruptedException {
        Release release = Release.valueOf(words[0]);
        recordEveryKind(release);
        recordFloor(release);
    }

    private static void recordEveryKind(Release release) throws IOException, InterruptedException {
        Version version = Version.of(release);
        try (TestCluster nodes = start(version, release.name());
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
            keep(version, nodes, release.name());
        }
    }

    /// A restore of these files needs an operator, so they are apart from the others.
    private static void recordFloor(Release release) throws IOException, InterruptedException {
        Version version = Version.of(release);
        try (TestCluster nodes = start(version, floorOf(release));
                ReleasedClient added = ReleasedClient.of(release, AddedClient.class, Link.TCP, nodes.endpoints())) {
            added.run(AddedClient.Step.PASS_LOCK);
            command(version, "members", "token-floor", TOKEN_FLOOR, "--node", nodes.list());
            added.run(AddedClient.Step.PASS_LOCK);
            keep(version, nodes, floorOf(release));
        }
    }

    private static TestCluster start(Version version, String fixture) throws IOException {
        assertThat(directoryOf(fixture)).doesNotExist();
        return Version.startDurable(List.of(version), Files.createTempDirectory(Project.MODULE.resolve("target"), "recording"));
    }

    private static void keep(Version version, TestCluster nodes, String fixture) throws IOException, InterruptedException {
        Path dump = nodes.node(0).directory().resolveSibling("dump");
        command(version, "dump", "--node", nodes.endpoints().getFirst(), dump);
        // The node dies before its clients can release anything.
        nodes.killAll();
        try (var out = new GZIPOutputStream(Files.newOutputStream(dumpOf(fixture)))) {
            Files.copy(dump, out);
        }
        pack(nodes.node(0).directory(), directoryOf(fixture));
    }

    private static void command(Version version, Object... words) throws IOException, InterruptedException {
        assertThat(Jvm.of("io.leasehold.tools.LeaseholdMain").classPath(version.classPath()).arguments(List.of(words)).builder().inheritIO()
                .start().waitFor()).isZero();
    }

    /// Names the fixture whose fencing tokens have the [#TOKEN_FLOOR]. The other fixture has the name of its release.
    static String floorOf(Release release) {
        return release + "-floor";
    }

    static Path directoryOf(String fixture) {
        return Project.MODULE.resolve("src/test/resources", fixture + "-data.zip");
    }

    static Path dumpOf(String fixture) {
        return Project.MODULE.resolve("src/test/resources", fixture + ".dump.gz");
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
