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
    static final List<String> LIBRARIES = Splitter.on(File.pathSeparator).splitToStream(CLASS_PATH)
            .filter(entry -> entry.endsWith(".jar") && !Path.of(entry).getFileName().toString().startsWith("leasehold-")).toList();

    private Project() {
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
