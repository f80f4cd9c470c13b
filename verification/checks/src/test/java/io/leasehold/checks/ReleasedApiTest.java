package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.leasehold.rdma.internal.shared.InternalApi;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Checks that a program written against a release still links and compiles, and that a script still finds its commands.
final class ReleasedApiTest {
    private static final Pattern EXPORT = Pattern.compile("(?m)^\\s*exports ([\\w.]+);");

    @TempDir
    Path scratch;

    @ParameterizedTest
    @EnumSource
    void theReleasedApiOnlyGrows(Release release) throws Exception {
        assertOnlyGrows(release, Release::modules, release.jar());
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void theApiOfTheExamplesAndTheSimulationOnlyGrows(Release release) throws Exception {
        assertOnlyGrows(release, Release::programs, release.jar(), release.programsJar());
    }

    /// @param modules finds them in a source tree
    private void assertOnlyGrows(Release release, Function<Path, List<Path>> modules, Path... jars) throws Exception {
        Set<String> packages = new HashSet<>();
        try (FileSystem tree = release.sources()) {
            Map<String, List<String>> current = exports(modules.apply(Project.ROOT));
            exports(modules.apply(tree.getPath("/"))).forEach((module, exported) -> {
                assertThat(current.get(module)).as("exports of %s", module).isNotEmpty().containsAll(exported);
                packages.addAll(exported);
            });
        }
        List<Path> classes = Stream.concat(Release.modules(Project.ROOT).stream(), modules.apply(Project.ROOT).stream()).distinct()
                .map(module -> module.resolve("target/classes")).toList();
        assertThat(packages).isNotEmpty();
        assertThat(ApiComparison.breaks(List.of(jars), List.of(Jars.pack(scratch.resolve("current.jar"), classes)), packages,
                release.guardsInternals())).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void theReleasedCommandsAndFlagsRemain(Release release) throws Exception {
        try (FileSystem tree = release.sources()) {
            Set<String> released = Commands.of(tree.getPath("/"), Project.withLibraries(release.jar()));
            assertThat(released).contains("top", "top --json 0", "node --memory", "demo --kill-consumer", "bin/leasehold torture");
            assertThat(Sets.difference(released, Commands.of(Project.ROOT, Project.CLASS_PATH))).as("what is gone").isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            class A { public void a() {} }  | class A {}                                               | REMOVED METHOD
            class A { public void a() {} }  | class A { public void a() throws Exception {} }          | NEW EXCEPTION
            class A { public void a() {} }  | class A { @InternalApi public void a() {} }              | REMOVED METHOD
            class A { public class B {} }   | class A {}                                               | REMOVED CLASS
            interface A {}                  | interface A { void a(); }                                | NEW METHOD
            record A(int a) {}              | record A(int a, int b) { public A(int a) { this(a, 0); } } | components
            record A(int a, int b) {}       | record A(int b, int a) {}                                | components
            enum A { B }                    | enum A { B, C }                                          | constants
            enum A { B, C }                 | enum A { C, B }                                          | constants
            class A {}                      | sealed class A { static final class B extends A {} }     | cases
            interface A {}                  | sealed interface A { enum B implements A {} }            | cases
            sealed interface A { enum B implements A {} } | sealed interface A { enum B implements A {} enum C implements A {} } | cases
            """)
    void aBreakingChangeIsFound(String before, String after, String finding) throws Exception {
        assertThat(breaks(before, after, false)).singleElement().asString().contains(finding);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            class A { void a() {} }                | class A { public void b() {} }
            interface A {}                         | interface A { default void a() {} }
            class A { interface B { enum C {} } }  | class A {}
            final class A {}                       | sealed class A { static final class B extends A {} }
            """)
    void aCompatibleChangePasses(String before, String after) throws Exception {
        assertThat(breaks(before, after, false)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            class A { @InternalApi public void a() {} }  | class A {}
            class A { @InternalApi public int a; }       | class A {}
            @InternalApi class A { public void a() {} }  | @InternalApi class A {}
            @InternalApi class A { public enum B { C } } | @InternalApi class A { public enum B { C, D } }
            """)
    void whatIsInternalMayChange_unlessOneOfTheFirstThreeReleasesHasIt(String before, String after) throws Exception {
        assertThat(breaks(before, after, false)).isEmpty();
        assertThat(breaks(before, after, true)).hasSize(1);
        assertThat(List.of(Release.V0_1_0, Release.V0_2_0, Release.V0_3_0)).allMatch(Release::guardsInternals);
    }

    private List<String> breaks(String before, String after, boolean guardsInternals) throws Exception {
        return ApiComparison.breaks(List.of(sample("before", before)), List.of(sample("after", after)), Set.of("sample"), guardsInternals);
    }

    private Path sample(String name, String declaration) throws IOException {
        Path source = Files.writeString(scratch.resolve("A.java"),
                "package sample; import " + InternalApi.class.getName() + "; public " + declaration);
        assertThat(Javac.compile(List.of(source), Project.ROOT.resolve("rdma-core/target/classes").toString(),
                scratch.resolve(name))).isEmpty();
        return Jars.pack(scratch.resolve(name + ".jar"), List.of(scratch.resolve(name)));
    }

    /// Returns the exported packages by the names of their modules. `replication` has no descriptor: programs reach it through `lease`.
    private static Map<String, List<String>> exports(List<Path> modules) throws IOException {
        Map<String, List<String>> exports = new HashMap<>();
        for (Path module : modules) {
            Path descriptor = module.resolve("src/main/java/module-info.java");
            if (Files.exists(descriptor)) {
                exports.put(module.getFileName().toString(),
                        EXPORT.matcher(Files.readString(descriptor)).results().map(match -> match.group(1)).toList());
            }
        }
        return exports;
    }
}
