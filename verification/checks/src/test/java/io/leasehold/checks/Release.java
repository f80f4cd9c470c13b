package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Builds the released commit from the git history, and caches it under `target`. Not thread-safe.
///
/// Where the history is absent, each method skips the calling test.
final class Release {
    static final String COMMIT = "74a6a51cea7650cafea06ac3c177903f71a30a3d";
    /// The modules whose exported packages are the API.
    static final List<String> MODULES = List.of("rdma-core", "lease", "structures", "testkit");

    private static final Path CACHE = Project.MODULE.resolve("target/release-" + COMMIT);

    private Release() {
    }

    /// Opens the released source tree; the caller closes it.
    static FileSystem sources() throws IOException {
        Path archive = Files.createDirectories(CACHE).resolve("sources.zip");
        if (!Files.exists(archive)) {
            requireHistory();
            Path partial = CACHE.resolve("partial.zip");
            assertThat(git("archive", "--output", partial.toString(), COMMIT)).as("git archive succeeded").isTrue();
            Files.move(partial, archive);
        }
        return FileSystems.newFileSystem(archive);
    }

    /// Returns one jar with the released [#MODULES].
    static Path jar() throws IOException {
        Path jar = CACHE.resolve("leasehold.jar");
        if (!Files.exists(jar)) {
            try (FileSystem tree = sources()) {
                List<Path> sources = new ArrayList<>();
                for (String module : MODULES) {
                    sources.addAll(Project.files(tree.getPath(module, "src/main/java"), ".java"));
                }
                Path classes = CACHE.resolve("classes");
                assertThat(Javac.compile(sources, Project.withLibraries(), classes)).isEmpty();
                Files.move(Jars.pack(CACHE.resolve("partial.jar"), List.of(classes, tree.getPath("rdma-core/src/main/resources"))), jar);
            }
        }
        return jar;
    }

    private static void requireHistory() throws IOException {
        if (!Files.exists(Project.ROOT.resolve(".git")) || !git("cat-file", "-e", COMMIT)) {
            String reason = "Skipped: the git history does not have the released commit " + COMMIT;
            // Maven counts skipped tests, but does not print their reasons.
            System.err.println(reason);
            abort(reason);
        }
    }

    private static boolean git(String... words) throws IOException {
        Process git = new ProcessBuilder(Stream.concat(Stream.of("git"), Stream.of(words)).toList()).directory(Project.ROOT.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT).start();
        return git.onExit().join().exitValue() == 0;
    }
}
