package io.leasehold.checks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;

/// Packs classes into jars, the form that japicmp reads.
final class Jars {
    private Jars() {
    }

    /// Writes the contents of `directories`, without module descriptors, to `jar`, and returns `jar`.
    static Path pack(Path jar, List<Path> directories) throws IOException {
        try (var out = new JarOutputStream(Files.newOutputStream(jar))) {
            for (Path directory : directories) {
                for (Path file : Project.files(directory, "")) {
                    if (!file.endsWith("module-info.class")) {
                        out.putNextEntry(new JarEntry(directory.relativize(file).toString()));
                        Files.copy(file, out);
                    }
                }
            }
        }
        return jar;
    }
}
