package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Builds the released commit from the git history, and caches it under `target`. Test JVMs that run side by side take turns.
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
        return FileSystems.newFileSystem(cached("sources.zip", partial -> {
            requireHistory();
            assertThat(git("archive", "--format", "zip", "--output", partial.toString(), COMMIT)).as("git archive succeeded").isTrue();
        }));
    }

    /// Returns one jar with the released [#MODULES].
    static Path jar() throws IOException {
        return cached("leasehold.jar", partial -> {
            try (FileSystem tree = sources()) {
                List<Path> sources = new ArrayList<>();
                for (String module : MODULES) {
                    sources.addAll(Project.files(tree.getPath(module, "src/main/java"), ".java"));
                }
                Path classes = CACHE.resolve("classes");
                assertThat(Javac.compile(sources, Project.withLibraries(), classes)).isEmpty();
                Jars.pack(partial, List.of(classes, tree.getPath("rdma-core/src/main/resources")));
            }
        });
    }

    private interface Maker {
        void make(Path file) throws IOException;
    }

    private static Path cached(String name, Maker maker) throws IOException {
        Path file = Files.createDirectories(CACHE).resolve(name);
        try (FileChannel turn = FileChannel.open(CACHE.resolve(name + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock _ = turn.lock()) {
            if (!Files.exists(file)) {
                Path partial = CACHE.resolve("partial-" + name);
                maker.make(partial);
                Files.move(partial, file);
            }
        }
        return file;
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
