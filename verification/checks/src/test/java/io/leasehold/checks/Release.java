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
import java.util.function.Function;
import java.util.stream.Stream;

/// Builds a released commit from the git history, and keeps the results in the user's [BuildCache].
///
/// Where the history is absent, each method that needs it skips the calling test.
enum Release {
    V0_1_0("74a6a51cea7650cafea06ac3c177903f71a30a3d"),
    V0_2_0("548018e86703a519281229cfab1be4c80ea9bbef"),
    V0_3_0("f959bddff2e4f7c515cbc7baf72df5b467b47f41"),
    V0_4_0("4b76f591f8b441ca165ad49defac609de9a9a10f"),
    V0_5_0("025bfbcfd54653a6f4c7f3f02e06d7fc17da632b");

    /// The modules of the BOM without the [#integrations], and `test-support`, which `testkit` needs. Each tree has only some of these.
    private static final List<String> MODULES = List.of("test-support", "rdma-core", "testkit", "lease", "structures", "replication",
            "integrations/support", "jcache", "tools", "verification/test-support", "integrations/jcache");

    private static final Path OWN_SOURCES = Project.MODULE.resolve("src/test/java");

    private final String commit;

    Release(String commit) {
        this.commit = commit;
    }

    /// Whether programs may rely on what the release marks as internal. The Javadoc of the first three has shown it.
    boolean guardsInternals() {
        return compareTo(V0_3_0) <= 0;
    }

    boolean isAtLeast(Release other) {
        return compareTo(other) >= 0;
    }

    /// Opens the released source tree; the caller closes it.
    FileSystem sources() throws IOException {
        return FileSystems.newFileSystem(BuildCache.ofUser().get("sources.zip", List.of(commit), partial -> {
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
        return jarOf("library.jar", Release::modules, List.of());
    }

    /// Returns one jar with the released examples and simulation, which need the [#jar].
    Path programsJar() throws IOException {
        return jarOf("programs.jar", Release::programs, List.of(jar()));
    }

    /// Returns the directories of the other modules that export packages, in the source tree at `root`.
    static List<Path> programs(Path root) {
        return Stream.of("examples", "simulation", "verification/simulation").map(root::resolve).filter(Files::exists).toList();
    }

    /// Returns one jar with the released [#integrations], which need the [#jar] and the [Project#frameworks].
    Path integrationsJar() throws IOException {
        return jarOf("integrations.jar", Release::integrations, Stream.concat(Stream.of(jar()), Project.frameworks().stream()).toList());
    }

    /// Returns the directories of the modules for Hibernate and Spring, in the source tree at `root`.
    static List<Path> integrations(Path root) {
        return Stream.of("integrations/hibernate", "integrations/spring-boot-starter").map(root::resolve).toList();
    }

    /// Returns a jar with a program of this module and the classes that it uses, compiled against the [#jar].
    Path clientJar(Class<?> main) throws IOException {
        String classPath = Project.withLibraries(jar());
        List<Path> usable = Project.files(OWN_SOURCES, ".java").stream().filter(file -> !file.toString().endsWith("Test.java")).toList();
        return cached(main.getSimpleName() + ".jar", classPath, usable, partial -> {
            Path classes = partial.resolveSibling("classes");
            assertThat(Javac.compile(List.of(sourceOf(main)), classPath, classes, "-sourcepath", OWN_SOURCES.toString())).isEmpty();
            Jars.pack(partial, List.of(classes));
        });
    }

    private Path jarOf(String name, Function<Path, List<Path>> modules, List<Path> needed) throws IOException {
        String classPath = Project.withLibraries(needed.toArray(Path[]::new));
        return cached(name, classPath, List.of(sourceOf(Release.class), sourceOf(Javac.class), sourceOf(Jars.class)), partial -> {
            try (FileSystem tree = sources()) {
                build(modules.apply(tree.getPath("/")), classPath, partial);
            }
        });
    }

    private static void build(List<Path> modules, String classPath, Path jar) throws IOException {
        Path classes = jar.resolveSibling("classes");
        List<Path> sources = new ArrayList<>();
        for (Path module : modules) {
            sources.addAll(Project.files(module.resolve("src/main/java"), ".java"));
        }
        assertThat(Javac.compile(sources, classPath, classes)).isEmpty();
        Stream<Path> resources = modules.stream().map(module -> module.resolve("src/main/resources")).filter(Files::exists);
        Jars.pack(jar, Stream.concat(Stream.of(classes), resources).toList());
    }

    private static Path sourceOf(Class<?> type) {
        return OWN_SOURCES.resolve(type.getName().replace('.', '/') + ".java");
    }

    /// @param sources those of the present tree on which the result depends
    private Path cached(String name, String classPath, List<Path> sources, BuildCache.Maker maker) throws IOException {
        List<String> inputs = new ArrayList<>(List.of(commit, Runtime.version().toString(), classPath));
        for (Path source : sources) {
            inputs.add(Files.readString(source));
        }
        return BuildCache.ofUser().get(name, inputs, maker);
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
