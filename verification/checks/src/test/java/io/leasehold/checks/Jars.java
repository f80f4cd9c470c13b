package io.leasehold.checks;

import com.google.common.primitives.Bytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.zip.Deflater;

/// Packs classes into jars, the form that japicmp reads.
final class Jars {
    private Jars() {
    }

    /// Writes the contents of `directories`, without module descriptors, to `jar`, and returns `jar`. Files with one name, which are
    /// lists of services, are joined.
    static Path pack(Path jar, List<Path> directories) throws IOException {
        Map<String, byte[]> entries = new LinkedHashMap<>();
        for (Path directory : directories) {
            for (Path file : Project.files(directory, "")) {
                if (!file.endsWith("module-info.class")) {
                    entries.merge(directory.relativize(file).toString(), Files.readAllBytes(file), Bytes::concat);
                }
            }
        }
        try (var out = new JarOutputStream(Files.newOutputStream(jar))) {
            out.setLevel(Deflater.NO_COMPRESSION);
            for (Map.Entry<String, byte[]> entry : entries.entrySet()) {
                out.putNextEntry(new JarEntry(entry.getKey()));
                out.write(entry.getValue());
            }
        }
        return jar;
    }
}
