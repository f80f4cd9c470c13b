package io.leasehold.checks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;

/// Packs classes into jars, the form that japicmp reads.
final class Jars {
    private Jars() {
    }

    /// Writes the contents of `directories`, without module descriptors, to `jar`, and returns `jar`. Of files with one name, such as
    /// lists of services, the first counts.
    static Path pack(Path jar, List<Path> directories) throws IOException {
        Set<String> names = new HashSet<>();
        try (var out = new JarOutputStream(Files.newOutputStream(jar))) {
            for (Path directory : directories) {
                for (Path file : Project.files(directory, "")) {
                    String name = directory.relativize(file).toString();
                    if (!file.endsWith("module-info.class") && names.add(name)) {
                        out.putNextEntry(new JarEntry(name));
                        Files.copy(file, out);
                    }
                }
            }
        }
        return jar;
    }
}
