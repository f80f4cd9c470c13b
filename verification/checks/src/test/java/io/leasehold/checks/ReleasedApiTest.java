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
@Tag("system")
final class ReleasedApiTest {
    private static final Pattern EXPORT = Pattern.compile("(?m)^\\s*exports ([\\w.]+);");
    /// The packages of the modules without a descriptor. `replication` has no API: programs reach it through `lease`.
    private static final Map<String, String> AUTOMATIC_EXPORTS = Map.of("jcache", "io.leasehold.jcache",
            "hibernate", "io.leasehold.hibernate", "spring-boot-starter", "io.leasehold.spring");

    @TempDir
    Path scratch;

    @ParameterizedTest
    @EnumSource
    void theReleasedApiOnlyGrows(Release release) throws Exception {
        assertOnlyGrows(release, Release::modules, List.of(release.jar()), current(Release::modules, List.of()));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    void theApiOfTheExamplesAndTheSimulationOnlyGrows(Release release) throws Exception {
        assertOnlyGrows(release, Release::programs, List.of(release.programsJar(), release.jar()), current(Release::programs, List.of()));
    }

    @ParameterizedTest
    @EnumSource(from = "V0_4_0")
    void theApiAndTheSettingsForSpringAndHibernateOnlyGrow(Release release) throws Exception {
        List<Path> old = Stream.concat(Stream.of(release.integrationsJar(), release.jar()), Project.frameworks().stream()).toList();
        List<Path> current = current(Release::integrations, Project.frameworks());
        assertOnlyGrows(release, Release::integrations, old, current);
        assertThat(IntegrationSettings.of(old)).contains("leasehold.cache.defaults.maximumSize Long", "hibernate.leasehold.strict")
                .isSubsetOf(IntegrationSettings.of(current));
    }

    /// Returns a jar with the present classes of `modules`, followed by what they need.
    private List<Path> current(Function<Path, List<Path>> modules, List<Path> libraries) throws IOException {
        Path jar = Jars.pack(scratch.resolve("current.jar"), classesOf(modules.apply(Project.ROOT)));
        return Stream.of(List.of(jar), classesOf(Release.modules(Project.ROOT)), libraries).flatMap(List::stream).toList();
    }

    private static List<Path> classesOf(List<Path> modules) {
        return modules.stream().map(module -> module.resolve("target/classes")).toList();
    }

    /// @param modules finds them in a source tree
    private static void assertOnlyGrows(Release release, Function<Path, List<Path>> modules, List<Path> oldJars, List<Path> newJars)
            throws Exception {
        Set<String> packages = new HashSet<>();
        try (FileSystem tree = release.sources()) {
            Map<String, List<String>> current = exports(modules.apply(Project.ROOT));
            exports(modules.apply(tree.getPath("/"))).forEach((module, exported) -> {
                assertThat(current.get(module)).as("exports of %s", module).isNotEmpty().containsAll(exported);
                packages.addAll(exported);
            });
        }
        assertThat(packages).isNotEmpty();
        ApiComparison comparison = new ApiComparison(oldJars, newJars, packages, release.guardsInternals());
        assertThat(comparison.breaks()).isEmpty();
        // The overloads up to 0.4.0 are released, so all that can be done is to name them.
        String named = release.isAtLeast(Release.V0_4_0) ? "" : Files.readString(Project.ROOT.resolve("docs/operations/UPGRADING.md"));
        assertThat(comparison.overloads()).filteredOn(overload -> !named.contains("`" + overload + "`"))
                .as("overloads that can make old source ambiguous; give them names of their own").isEmpty();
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
            class A { public A() {} }       | class A { A() {} }                                       | REMOVED CONSTRUCTOR
            class A { protected A() {} }    | class A { private A() {} }                               | REMOVED CONSTRUCTOR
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
        assertThat(compare(before, after, false).breaks()).singleElement().asString().contains(finding);
    }

    /// The compiler confirms that each of these overloads breaks the statement beside it.
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            interface A { int a(); %s }                     | default void a(int i) {}     | pool.submit(a::a)      | A.a(int)
            interface A { void a(); void a(String s); %s }  | default void a(Long l) {}    | a.a(null)              | A.a(Long)
            interface A { void a(int i, Object o); %s }     | default void a(int i, int j) {} | a.a((Integer) 1, 2) | A.a(int, int)
            interface A { void a(String... s); %s }         | default void a(Long... l) {} | a.a()                  | A.a(Long[])
            interface A { int a(); %s }                     | static void a(A a) {}        | Consumer<A> c = A::a   | A.a(A)
            class A { public A(String s) {} %s }            | public A(Long l) {}          | new A(null)            | new A(Long)
            class A { protected A(String s) {} %s }         | protected A(Long l) {}       | new A(null) {}         | new A(Long)
            class A extends Exception { %s }                | public void initCause(A[] a) {} | a.initCause(null)   | A.initCause(A[])
            class A extends B { public void a(A a) {} } class B { %s } | public void a(Long l) {} | a.a(null)       | A.a(Long)
            class A { public void a(A a) {} %s }            | @InternalApi public void a(Long l) {} | a.a(null)     | A.a(Long)
            """)
    void anOverloadIsFound(String type, String added, String statement, String finding) throws Exception {
        assertThat(breaks(type.formatted(""), type.formatted(added), false)).containsExactly(finding);

        List<Path> program = List.of(Files.writeString(scratch.resolve("Program.java"), """
                import java.util.function.Consumer;
                import sample.A;
                class Program { void run(A a, java.util.concurrent.ExecutorService pool) { %s; } }
                """.formatted(statement)));
        assertThat(Javac.compile(program, scratch.resolve("before").toString(), scratch)).isEmpty();
        assertThat(Javac.compile(program, scratch.resolve("after").toString(), scratch)).anyMatch(error -> error.contains("ambiguous"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            class A { public void a() {} }         | class A { public void a() {} void a(int i) {} }
            class A {}                             | class A { public void a() {} public void a(int i) {} }
            class A extends ThreadLocal<A> {}      | class A extends ThreadLocal<A> { public void set(A a) {} }
            class A { void a() {} }                | class A { public void b() {} }
            class A { A(int i) {} }                | class A { A(long l) {} }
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
            class A { @InternalApi public A() {} }       | class A { @InternalApi public A() {} public A(int i) {} }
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
        ApiComparison comparison = compare(before, after, guardsInternals);
        return Stream.concat(comparison.breaks().stream(), comparison.overloads().stream()).toList();
    }

    private ApiComparison compare(String before, String after, boolean guardsInternals) throws Exception {
        return new ApiComparison(List.of(sample("before", before)), List.of(sample("after", after)), Set.of("sample"), guardsInternals);
    }

    private Path sample(String name, String declaration) throws IOException {
        Path source = Files.writeString(scratch.resolve("A.java"),
                "package sample; import " + InternalApi.class.getName() + "; public " + declaration);
        assertThat(Javac.compile(List.of(source), Project.ROOT.resolve("rdma-core/target/classes").toString(),
                scratch.resolve(name))).isEmpty();
        return Jars.pack(scratch.resolve(name + ".jar"), List.of(scratch.resolve(name)));
    }

    /// Returns the exported packages by the names of their modules.
    private static Map<String, List<String>> exports(List<Path> modules) throws IOException {
        Map<String, List<String>> exports = new HashMap<>();
        for (Path module : modules) {
            Path descriptor = module.resolve("src/main/java/module-info.java");
            String name = module.getFileName().toString();
            if (Files.exists(descriptor)) {
                exports.put(name, EXPORT.matcher(Files.readString(descriptor)).results().map(match -> match.group(1)).toList());
            } else if (AUTOMATIC_EXPORTS.containsKey(name)) {
                exports.put(name, List.of(AUTOMATIC_EXPORTS.get(name)));
            }
        }
        return exports;
    }
}
