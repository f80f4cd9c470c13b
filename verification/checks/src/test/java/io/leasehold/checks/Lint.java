package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;

/// Runs Error Prone on all new files and NullAway on the new main files, and fails on a warning.
///
/// It reads only sources and libraries, so that `bin/test` can run it beside the build.
final class Lint {
    static final String MAIN_CHECKS = "-XepOpt:NullAway:AnnotatedPackages=io.leasehold -XepOpt:NullAway:JSpecifyMode=true";
    static final String TEST_CHECKS = "-Xep:NullAway:OFF";

    private Lint() {
    }

    /// The arguments are the class path of all libraries, and a file that lists all sources.
    static void main(String[] arguments) throws Exception {
        List<String> present = Files.readAllLines(Path.of(arguments[1]));
        List<SourceFile> files = Exemptions.newFiles(Exemptions.listed(), present);
        assertThat(files).as("new files").anyMatch(file -> file.path().endsWith("Lint.java"));
        // On the source path, the first module descriptor would claim all files.
        String classPath = SourceFile.among(present).stream()
                .map(file -> Project.ROOT.resolve(file.module()).resolve(file.isMain() ? "src/main/java" : "src/test/java").toString())
                .distinct().collect(Collectors.joining(File.pathSeparator, "", File.pathSeparator + arguments[0]));
        Map<Boolean, List<Path>> sources = files.stream().collect(Collectors.partitioningBy(SourceFile::isMain,
                Collectors.mapping(file -> Project.ROOT.resolve(file.path()), Collectors.toList())));

        List<String> findings = new ArrayList<>();
        try (ExecutorService other = Executors.newSingleThreadExecutor()) {
            Future<List<String>> inTests = other.submit(() -> check(sources.get(false), classPath, TEST_CHECKS));
            findings.addAll(check(sources.get(true), classPath, MAIN_CHECKS));
            findings.addAll(inTests.get());
        }
        findings.forEach(IO::println);
        IO.println("Error Prone and NullAway have " + findings.size() + " findings in " + files.size() + " files");
        System.exit(findings.isEmpty() ? 0 : 1);
    }

    static List<String> check(List<Path> sources, String classPath, String checks) throws IOException {
        // As warnings, the findings of one file do not keep the others from being checked.
        return Javac.analyse(sources, classPath, "-XDcompilePolicy=simple", "--should-stop=ifError=FLOW", "-processorpath",
                Project.CLASS_PATH, "-Xplugin:ErrorProne -XepAllErrorsAsWarnings " + checks);
    }
}
