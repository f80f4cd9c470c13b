package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Tier;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs Error Prone on all new files and NullAway on the new main files. A warning fails the test.
///
/// Only those files are compiled again, against the classes that Maven has built. The latest release had no findings, so the quick tier
/// checks only what has changed since.
final class LintTest {
    private static final String MAIN_CHECKS = "-XepOpt:NullAway:AnnotatedPackages=io.leasehold -XepOpt:NullAway:JSpecifyMode=true";
    private static final String TEST_CHECKS = "-Xep:NullAway:OFF";

    @TempDir
    Path scratch;

    @Test
    void newFilesHaveNoFindings() throws Exception {
        List<String> present = Project.files(Project.ROOT, ".java").stream().map(file -> Project.ROOT.relativize(file).toString()).toList();
        List<SourceFile> files = Exemptions.newFiles(Exemptions.listed(), present);
        assertThat(files).as("new files").anyMatch(file -> file.path().endsWith("LintTest.java"));
        if (Tier.isQuick() && Release.V0_2_0.isInHistory()) {
            try (FileSystem release = Release.V0_2_0.sources()) {
                files = affected(files, release.getPath("/"), Project.ROOT);
            }
        }
        assertThat(lint(files)).isEmpty();
    }

    /// Returns the files that differ between two trees, and the main files that name a class whose `@Nullable` lines differ.
    private static List<SourceFile> affected(List<SourceFile> files, Path before, Path now) throws IOException {
        Set<SourceFile> affected = new HashSet<>();
        Map<SourceFile, String> mainTexts = new HashMap<>();
        List<String> reannotated = new ArrayList<>();
        for (SourceFile file : files) {
            Path old = before.resolve(file.path().toString());
            String oldText = Files.exists(old) ? Files.readString(old) : "";
            String text = Files.readString(now.resolve(file.path()));
            if (!text.equals(oldText)) {
                affected.add(file);
            }
            if (file.isMain()) {
                mainTexts.put(file, text);
                if (!oldText.isEmpty() && !nullable(text).equals(nullable(oldText))) {
                    reannotated.add(file.path().getFileName().toString().replace(".java", ""));
                }
            }
        }
        for (String name : reannotated) {
            Pattern use = Pattern.compile("\\b" + name + "\\b");
            mainTexts.keySet().stream().filter(file -> use.matcher(mainTexts.get(file)).find()).forEach(affected::add);
        }
        return files.stream().filter(affected::contains).toList();
    }

    private static List<String> nullable(String source) {
        return source.lines().filter(line -> line.contains("@Nullable") && !line.strip().startsWith("private ")).toList();
    }

    private List<String> lint(List<SourceFile> files) throws Exception {
        List<Callable<List<String>>> compilations = new ArrayList<>();
        for (Path module : files.stream().map(SourceFile::module).distinct().toList()) {
            Map<Boolean, List<Path>> byMain = files.stream().filter(file -> file.module().equals(module)).collect(Collectors.partitioningBy(
                    SourceFile::isMain, Collectors.mapping(file -> Project.ROOT.resolve(file.path()), Collectors.toList())));
            String classPath = testClassPath(module);
            compilations.add(() -> lint(byMain.get(true), classPath, MAIN_CHECKS));
            compilations.add(() -> lint(byMain.get(false), classPath, TEST_CHECKS));
        }
        List<String> findings = new ArrayList<>();
        // This module is built last, so a second core has nothing else to do.
        try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
            for (Future<List<String>> done : threads.invokeAll(compilations)) {
                findings.addAll(done.get());
            }
        }
        return findings;
    }

    @Test
    void theQuickTierChecksChangedFiles_andTheUsersOfChangedAnnotations() throws IOException {
        Map<String, String> before = Map.of("Same", "Edited e;", "Edited", "int a;", "Callee", "String get();", "Caller", "Callee c;");
        Map<String, String> now = new HashMap<>(before);
        now.putAll(Map.of("Edited", "int b;", "Callee", "@Nullable String get();", "Added", "int c;"));
        List<SourceFile> files = SourceFile.among(now.keySet().stream().map(name -> "m/src/main/java/" + name + ".java").toList());

        assertThat(affected(files, tree("before", before), tree("now", now))).extracting(file -> file.path().getFileName().toString())
                .containsExactlyInAnyOrder("Edited.java", "Callee.java", "Caller.java", "Added.java");
    }

    private Path tree(String name, Map<String, String> sources) throws IOException {
        Path directory = Files.createDirectories(scratch.resolve(name, "m/src/main/java"));
        for (Map.Entry<String, String> source : sources.entrySet()) {
            Files.writeString(directory.resolve(source.getKey() + ".java"), source.getValue());
        }
        return scratch.resolve(name);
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
                "-processorpath", Project.CLASS_PATH, "-Xplugin:ErrorProne -XepAllErrorsAsWarnings " + checks);
    }
}
