package io.leasehold.checks;

import com.google.common.base.Splitter;
import io.leasehold.testsupport.Jvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Locates the sources and the class path of this build.
final class Project {
    /// Tests run in the directory of their module.
    static final Path MODULE = Path.of("").toAbsolutePath();
    static final Path ROOT = MODULE.getParent().getParent();
    static final String CLASS_PATH = Jvm.CLASS_PATH;
    /// The class path without Leasehold's own modules.
    static final List<String> LIBRARIES = librariesOf(CLASS_PATH).toList();

    private Project() {
    }

    private static Stream<String> librariesOf(String classPath) {
        return Splitter.on(File.pathSeparator).trimResults().splitToStream(classPath)
                .filter(entry -> entry.endsWith(".jar") && !Path.of(entry).getFileName().toString().startsWith("leasehold-"));
    }

    /// Returns the libraries of the Spring Boot starter, including Hibernate. They stay off the class path of each child JVM.
    static List<Path> frameworks() throws IOException {
        return librariesOf(Files.readString(ROOT.resolve("integrations/spring-boot-starter/target/test-classpath"))).map(Path::of).toList();
    }

    /// Returns the regular files below `directory` whose names end with `suffix`, sorted.
    static List<Path> files(Path directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().endsWith(suffix) && Files.isRegularFile(file)).sorted().toList();
        }
    }

    /// Returns a class path of `entries`, followed by the [#LIBRARIES].
    static String withLibraries(Path... entries) {
        return Stream.concat(Stream.of(entries).map(Path::toString), LIBRARIES.stream()).collect(Collectors.joining(File.pathSeparator));
    }
}
