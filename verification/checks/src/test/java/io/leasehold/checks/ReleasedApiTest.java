package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks that a program written against the release still links and compiles.
final class ReleasedApiTest {
    private static final Pattern EXPORT = Pattern.compile("(?m)^\\s*exports ([\\w.]+);");

    @TempDir
    Path scratch;

    @Test
    void theReleasedApiOnlyGrows() throws Exception {
        Set<String> packages = new HashSet<>();
        try (FileSystem release = Release.sources()) {
            for (String module : Release.MODULES) {
                List<String> exported = exports(release.getPath(module));
                assertThat(exports(Project.ROOT.resolve(module))).as("exports of %s", module).isNotEmpty().containsAll(exported);
                packages.addAll(exported);
            }
        }
        List<Path> classes = Release.MODULES.stream().map(module -> Project.ROOT.resolve(module, "target/classes")).toList();
        assertThat(ApiComparison.breaks(Release.jar(), Jars.pack(scratch.resolve("current.jar"), classes), packages)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            class A { public void a() {} }  | class A {}                                               | REMOVED METHOD
            class A { public void a() {} }  | class A { public void a() throws Exception {} }          | NEW EXCEPTION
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
        assertThat(breaks(before, after)).singleElement().asString().contains(finding);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            class A { void a() {} }                | class A { public void b() {} }
            interface A {}                         | interface A { default void a() {} }
            class A { interface B { enum C {} } }  | class A {}
            final class A {}                       | sealed class A { static final class B extends A {} }
            """)
    void aCompatibleChangePasses(String before, String after) throws Exception {
        assertThat(breaks(before, after)).isEmpty();
    }

    private List<String> breaks(String before, String after) throws Exception {
        return ApiComparison.breaks(sample("before", before), sample("after", after), Set.of("sample"));
    }

    private Path sample(String name, String declaration) throws IOException {
        Path source = Files.writeString(scratch.resolve("A.java"), "package sample; public " + declaration);
        assertThat(Javac.compile(List.of(source), "", scratch.resolve(name))).isEmpty();
        return Jars.pack(scratch.resolve(name + ".jar"), List.of(scratch.resolve(name)));
    }

    private static List<String> exports(Path module) throws IOException {
        String descriptor = Files.readString(module.resolve("src/main/java/module-info.java"));
        return EXPORT.matcher(descriptor).results().map(match -> match.group(1)).toList();
    }
}
