package io.leasehold.trials.replicated;

import com.google.common.base.Splitter;
import io.leasehold.rig.Child;
import io.leasehold.rig.TestCluster;
import io.leasehold.testsupport.Jvm;
import java.io.BufferedOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/// The JVM's cache of loaded and linked classes (JEP 483). Without it, loading classes takes most of a round that restarts nodes.
final class AotCache {
    private final Path file;
    private final Path recording;
    private final String classPath;
    private boolean isCreated;

    /// The JVM caches only classes from jars. Each directory gets its own, since several have service files of one name.
    AotCache(Path directory, String original) throws IOException {
        file = directory.resolve("classes.aot");
        recording = directory.resolve("classes.recorded");
        List<String> jars = new ArrayList<>();
        for (String part : Splitter.on(File.pathSeparator).omitEmptyStrings().split(original)) {
            jars.add(Files.isDirectory(Path.of(part)) ? pack(Path.of(part), directory.resolve("classes-" + jars.size() + ".jar")) : part);
        }
        classPath = String.join(File.pathSeparator, jars);
    }

    private static String pack(Path directory, Path jar) throws IOException {
        try (ZipOutputStream out = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(jar)));
                Stream<Path> paths = Files.walk(directory)) {
            out.setLevel(0);
            for (Path path : paths.filter(Files::isRegularFile).toList()) {
                out.putNextEntry(new ZipEntry(directory.relativize(path).toString()));
                Files.copy(path, out);
            }
        }
        return jar.toString();
    }

    /// Makes `jvm` use the cache. Before [#create], it records its classes instead, and must exit in order.
    Jvm applyTo(Jvm jvm) {
        return jvm.classPath(classPath)
                .options(isCreated ? List.of("-XX:AOTCache=" + file) : List.of("-XX:AOTMode=record", "-XX:AOTConfiguration=" + recording));
    }

    /// Makes all later starts quicker, by recording which classes node 0 needs to recover, to follow and to lead.
    void speedUp(TestCluster nodes) throws IOException {
        nodes.inProcesses(_ -> applyTo(DurableNodeMain.jvm(1)));
        nodes.kill(0);
        nodes.start(0);
        nodes.awaitMembers("node 0 leads again", list -> Group.leader(list) == 0);
        nodes.stop(0);
        create();
        nodes.start(0);
    }

    /// Makes the cache from what a JVM has recorded.
    void create() throws IOException {
        try (Child creator = new Child(Child.small(Jvm.of(DurableNodeMain.class)).classPath(classPath)
                .options("-XX:AOTMode=create", "-XX:AOTConfiguration=" + recording, "-XX:AOTCache=" + file).builder())) {
            String messages = new String(creator.process().getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!Files.exists(file)) {
                throw new IOException("the JVM has not created " + file + ": " + messages);
            }
        }
        isCreated = true;
    }
}
