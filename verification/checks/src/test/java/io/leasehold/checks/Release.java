package io.leasehold.checks;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Builds a released commit from the git history, and caches it under `target`. Test JVMs that run side by side take turns.
///
/// Where the history is absent, each method that needs it skips the calling test.
enum Release {
    V0_1_0("74a6a51cea7650cafea06ac3c177903f71a30a3d"),
    V0_2_0("548018e86703a519281229cfab1be4c80ea9bbef"),
    V0_3_0("f959bddff2e4f7c515cbc7baf72df5b467b47f41"),
    V0_4_0("4b76f591f8b441ca165ad49defac609de9a9a10f");

    /// The modules of the BOM, and `test-support`, which `testkit` needs. Each tree has only some of these folders.
    private static final List<String> MODULES = List.of("test-support", "rdma-core", "testkit", "lease", "structures", "replication",
            "integrations/support", "jcache", "tools", "verification/test-support", "integrations/jcache");

    private final String commit;

    Release(String commit) {
        this.commit = commit;
    }

    /// Whether programs may rely on what the release marks as internal. The Javadoc of the first three has shown it.
    boolean guardsInternals() {
        return compareTo(V0_3_0) <= 0;
    }

    /// Opens the released source tree; the caller closes it.
    FileSystem sources() throws IOException {
        return FileSystems.newFileSystem(cached("sources.zip", partial -> {
            requireHistory();
            assertThat(git("archive", "--format", "zip", "-0", "--output", partial.toString(), commit)).as("git archive succeeded")
                    .isTrue();
        }));
    }

    /// Returns the directories of the library's modules in the source tree at `root`.
    static List<Path> modules(Path root) {
        return MODULES.stream().map(root::resolve).filter(Files::exists).toList();
    }

    /// Returns one jar with the released [#modules].
    Path jar() throws IOException {
        return cached("library.jar", partial -> {
            try (FileSystem tree = sources()) {
                build(modules(tree.getPath("/")), Project.withLibraries(), partial);
            }
        });
    }

    /// Returns one jar with the released examples and simulation, which need the [#jar].
    Path programsJar() throws IOException {
        return cached("programs.jar", partial -> {
            try (FileSystem tree = sources()) {
                build(programs(tree.getPath("/")), Project.withLibraries(jar()), partial);
            }
        });
    }

    /// Returns the directories of the other modules that export packages, in the source tree at `root`.
    static List<Path> programs(Path root) {
        return Stream.of("examples", "simulation", "verification/simulation").map(root::resolve).filter(Files::exists).toList();
    }

    private static void build(List<Path> modules, String classPath, Path jar) throws IOException {
        Path classes = jar.resolveSibling(jar.getFileName() + ".classes");
        List<Path> sources = new ArrayList<>();
        for (Path module : modules) {
            sources.addAll(Project.files(module.resolve("src/main/java"), ".java"));
        }
        assertThat(Javac.compile(sources, classPath, classes)).isEmpty();
        Stream<Path> resources = modules.stream().map(module -> module.resolve("src/main/resources")).filter(Files::exists);
        Jars.pack(jar, Stream.concat(Stream.of(classes), resources).toList());
    }

    private interface Maker {
        void make(Path file) throws IOException;
    }

    private Path cached(String name, Maker maker) throws IOException {
        Path file = Files.createDirectories(Project.MODULE.resolve("target/release-" + commit)).resolve(name);
        try (FileChannel turn = FileChannel.open(file.resolveSibling(name + ".lock"), CREATE, WRITE);
                FileLock _ = turn.lock()) {
            if (!Files.exists(file)) {
                Path partial = file.resolveSibling("partial-" + name);
                maker.make(partial);
                Files.move(partial, file);
            }
        }
        return file;
    }

    boolean isInHistory() throws IOException {
        return Files.exists(Project.ROOT.resolve(".git")) && git("cat-file", "-e", commit);
    }

    private void requireHistory() throws IOException {
        if (!isInHistory()) {
            String reason = "Skipped: the git history does not have the released commit " + commit;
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
