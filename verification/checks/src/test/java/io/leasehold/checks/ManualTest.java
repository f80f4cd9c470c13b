package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The Java samples of the README and the docs compile.
final class ManualTest {
    /// Leaves out the module descriptor, which `adoption.sh` builds, and the Spring bean, which `ProviderTest` compares with its source.
    private static final Pattern SAMPLE = Pattern.compile("(?s)```java\n(?!module |@Service)(.*?)```");
    private static final Pattern PROGRAM = Pattern.compile("(?m)^public class (\\w+)");

    @Test
    void samplesCompile(@TempDir Path work) throws IOException {
        List<Path> sources = new ArrayList<>(extract(Project.ROOT.resolve("README.md"), work));
        for (Path page : Project.files(Project.ROOT.resolve("docs"), ".md")) {
            sources.addAll(extract(page, work));
        }
        assertThat(sources).contains(work.resolve("Shop.java"), work.resolve("GUIDE_1.java"));
        Path vertx = Project.ROOT.resolve("integrations/vertx/target");
        String classPath = String.join(File.pathSeparator, Project.CLASS_PATH, vertx.resolve("classes").toString(),
                Files.readString(vertx.resolve("test-classpath")));
        assertThat(Javac.compile(sources, classPath, work)).isEmpty();
    }

    /// An application may target these, if a JDK of 25 or newer compiles and runs it.
    @ParameterizedTest
    @ValueSource(strings = {"17", "21"})
    void theSamplesOfTheReadmeCompileForOlderReleases(String release, @TempDir Path work) throws IOException {
        List<Path> sources = extract(Project.ROOT.resolve("README.md"), work);
        assertThat(sources).contains(work.resolve("README_1.java"), work.resolve("Shop.java"));
        assertThat(Javac.compile(sources, Project.CLASS_PATH, work, "--release", release)).isEmpty();
    }

    @Test
    void aWrongSampleIsReportedWithItsPage(@TempDir Path work) throws IOException {
        Path page = Files.writeString(work.resolve("WRONG.md"), "```java\nclient.noSuchMethod();\n```\n");
        assertThat(Javac.compile(extract(page, work), Project.CLASS_PATH, work)).singleElement().asString()
                .contains("WRONG_1", "noSuchMethod");
    }

    private static List<Path> extract(Path page, Path into) throws IOException {
        String prefix = page.getFileName().toString().replace(".md", "_").replace('-', '_');
        List<Path> sources = new ArrayList<>();
        Matcher samples = SAMPLE.matcher(Files.readString(page));
        while (samples.find()) {
            String code = samples.group(1);
            Matcher program = PROGRAM.matcher(code);
            boolean isWhole = program.find();
            String name = isWhole ? program.group(1) : prefix + (sources.size() + 1);
            sources.add(Files.writeString(into.resolve(name + ".java"), isWhole ? code : frame(name, code)));
        }
        return sources;
    }

    /// Surrounds a fragment with the names that it may take for granted.
    private static String frame(String name, String fragment) {
        // Older releases cannot import a module.
        return (name.startsWith("README") ? "" : "import module java.base;\n") + """
                import io.leasehold.lease.*;
                import io.leasehold.rdma.*;
                import io.leasehold.structures.*;
                import java.time.*;
                import java.util.*;
                import java.util.function.*;

                class %s {
                    Leasehold client;
                    Session session;
                    Thread worker;
                    Map<Long, String> database;
                    ObjLongConsumer<String> storage;

                    void run() throws Exception {
                        %s
                    }
                }
                """.formatted(name, fragment);
    }
}
