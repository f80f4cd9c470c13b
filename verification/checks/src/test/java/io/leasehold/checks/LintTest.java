package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.collect.Lists;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs Error Prone on all new files and NullAway on the new main files. A warning fails the test.
///
/// Only the new files are compiled again, against the classes that Maven has built.
final class LintTest {
    private static final String MAIN_CHECKS = "-XepOpt:NullAway:AnnotatedPackages=io.leasehold -XepOpt:NullAway:JSpecifyMode=true";
    private static final String TEST_CHECKS = "-Xep:NullAway:OFF";
    /// This module is built last, so a second core has nothing else to do.
    private static final int THREADS = 2;

    @TempDir
    Path scratch;

    @Test
    void newFilesHaveNoFindings() throws Exception {
        List<String> present = Project.files(Project.ROOT, ".java").stream().map(file -> Project.ROOT.relativize(file).toString()).toList();
        List<SourceFile> files = Exemptions.newFiles(Exemptions.listed(), present);
        assertThat(files).as("new files").anyMatch(file -> file.path().endsWith("LintTest.java"));
        Set<String> entries = new LinkedHashSet<>();
        for (Path module : files.stream().map(SourceFile::module).distinct().toList()) {
            entries.addAll(Splitter.on(File.pathSeparator).splitToList(testClassPath(module)));
        }
        String classPath = String.join(File.pathSeparator, entries);
        List<Callable<List<String>>> compilations = new ArrayList<>();
        for (boolean isMain : List.of(true, false)) {
            List<Path> sources = files.stream().filter(file -> file.isMain() == isMain).map(file -> Project.ROOT.resolve(file.path()))
                    .toList();
            // Each compilation reads the JDK and the libraries anew, so there is only one for each thread.
            Lists.partition(sources, Math.ceilDiv(sources.size(), THREADS))
                    .forEach(part -> compilations.add(() -> lint(part, classPath, isMain ? MAIN_CHECKS : TEST_CHECKS)));
        }
        List<String> findings = new ArrayList<>();
        try (ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
            for (Future<List<String>> done : threads.invokeAll(compilations)) {
                findings.addAll(done.get());
            }
        }
        assertThat(findings).isEmpty();
    }

    @Test
    void aNullDereferenceIsFound_inMainCodeOnly() throws IOException {
        String method = "int length(@org.jspecify.annotations.Nullable String text) { return text.length(); }";
        assertThat(lintSample(method, MAIN_CHECKS)).singleElement().asString().contains("[NullAway]");
        assertThat(lintSample(method, TEST_CHECKS)).isEmpty();
    }

    @Test
    void aWarningOfErrorProneIsAFinding() throws IOException {
        for (String checks : List.of(MAIN_CHECKS, TEST_CHECKS)) {
            assertThat(lintSample("private int unread;", checks)).singleElement().asString().contains("[UnusedVariable]");
        }
    }

    private static String testClassPath(Path module) throws IOException {
        Path target = Project.ROOT.resolve(module).resolve("target");
        Path dependencies = target.resolve("test-classpath");
        assertThat(dependencies).as("Maven must build %s first: see the dependencies in checks/pom.xml", module).exists();
        return String.join(File.pathSeparator, target + "/test-classes", target + "/classes", Files.readString(dependencies));
    }

    private List<String> lintSample(String member, String checks) throws IOException {
        Path sample = Files.writeString(scratch.resolve("Sample.java"), "package io.leasehold.sample; class Sample { " + member + " }");
        return lint(List.of(sample), Project.CLASS_PATH, checks);
    }

    private List<String> lint(List<Path> sources, String classPath, String checks) throws IOException {
        // As warnings, the findings of one file do not keep the others from being checked.
        return Javac.compile(sources, classPath, scratch, "-XDcompilePolicy=simple", "--should-stop=ifError=FLOW",
                "--should-stop=ifNoError=FLOW", "-processorpath", Project.CLASS_PATH,
                "-Xplugin:ErrorProne -XepAllErrorsAsWarnings " + checks);
    }
}
