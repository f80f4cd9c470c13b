package io.leasehold.runner;

import io.leasehold.testsupport.Jvm;
import java.io.File;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A module that Maven has packaged.
///
/// @param name its folder below the root
/// @param classPath that of its tests
/// @param options for the JVMs of its tests
record BuiltModule(String name, Path directory, List<String> classPath, List<String> options) {
    private static final Pattern MODULE = Pattern.compile("<module>(.+)</module>");
    /// The names that the root POM gives to Surefire.
    private static final Pattern TEST = Pattern.compile("(.*(?:Test|Properties))\\.java");

    /// The modules that have tests, in the order of the root POM.
    static List<BuiltModule> allIn(Path root) throws IOException {
        List<BuiltModule> modules = new ArrayList<>();
        for (MatchResult module : MODULE.matcher(Files.readString(root.resolve("pom.xml"))).results().toList()) {
            if (Files.isDirectory(root.resolve(module.group(1), "src/test/java"))) {
                modules.add(read(module.group(1), root.resolve(module.group(1))));
            }
        }
        return modules;
    }

    private static BuiltModule read(String name, Path directory) throws IOException {
        Path target = directory.resolve("target");
        Properties artifact = new Properties();
        artifact.load(new StringReader(Files.readString(target.resolve("maven-archiver/pom.properties"))));
        Path jar = target.resolve(artifact.getProperty("artifactId") + "-" + artifact.getProperty("version") + ".jar");
        List<String> classPath = Stream.of(target.resolve("test-classes"), jar, Files.readString(target.resolve("test-classpath")),
                Jvm.CLASS_PATH).flatMap(part -> Stream.of(part.toString().split(File.pathSeparator, -1))).distinct().toList();
        try (Stream<Path> files = Files.list(directory)) {
            return new BuiltModule(name, directory, classPath, files.map(file -> "@" + file).filter(one -> one.endsWith(".args")).toList());
        }
    }

    /// It reads the sources, so that a class which is not compiled fails instead of being left out.
    List<Job> jobs() throws IOException {
        Path sources = directory.resolve("src/test/java");
        try (Stream<Path> files = Files.walk(sources)) {
            return files.sorted().map(file -> TEST.matcher(sources.relativize(file).toString())).filter(Matcher::matches)
                    .map(file -> new Job(this, file.group(1).replace(File.separatorChar, '.'), false)).toList();
        }
    }
}
