package io.leasehold.trials.replicated;

import com.google.common.base.Splitter;
import io.leasehold.testsupport.Jvm;
import io.leasehold.trials.Child;
import java.io.BufferedOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/// The JVM's cache of loaded and linked classes (JEP 483). Without it, loading classes takes most of a round that restarts nodes.
final class AotCache {
    private final Path file;
    private final Path recording;
    private final String classPath;
    private boolean isCreated;

    /// The JVM caches only classes from jars, so this packs the directories of the class path into one.
    AotCache(Path directory, String original) throws IOException {
        file = directory.resolve("classes.aot");
        recording = directory.resolve("classes.recorded");
        Path jar = directory.resolve("classes.jar");
        List<String> jars = new ArrayList<>(List.of(jar.toString()));
        Set<String> packed = new HashSet<>(Set.of("module-info.class"));
        try (ZipOutputStream out = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(jar)))) {
            out.setLevel(0);
            for (String part : Splitter.on(File.pathSeparator).omitEmptyStrings().split(original)) {
                if (Files.isDirectory(Path.of(part))) {
                    pack(Path.of(part), packed, out);
                } else {
                    jars.add(part);
                }
            }
        }
        classPath = String.join(File.pathSeparator, jars);
    }

    /// The first file of a name wins, as on a class path.
    private static void pack(Path directory, Set<String> packed, ZipOutputStream out) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.filter(Files::isRegularFile).toList()) {
                String name = directory.relativize(path).toString();
                if (packed.add(name)) {
                    out.putNextEntry(new ZipEntry(name));
                    Files.copy(path, out);
                }
            }
        }
    }

    /// Makes `jvm` use the cache. Before [#create], it records its classes instead, and must exit in order.
    Jvm applyTo(Jvm jvm) {
        return jvm.classPath(classPath)
                .options(isCreated ? List.of("-XX:AOTCache=" + file) : List.of("-XX:AOTMode=record", "-XX:AOTConfiguration=" + recording));
    }

    /// Makes the cache from what a JVM has recorded.
    void create() throws IOException {
        try (Child creator = Child.start(Jvm.of(DurableNodeMain.class).classPath(classPath)
                .options("-XX:AOTMode=create", "-XX:AOTConfiguration=" + recording, "-XX:AOTCache=" + file), Map.of())) {
            String messages = new String(creator.output().readAllBytes(), StandardCharsets.UTF_8);
            if (!Files.exists(file)) {
                throw new IOException("the JVM has not created " + file + ": " + messages);
            }
        }
        isCreated = true;
    }
}
