package io.leasehold.runner;

import io.leasehold.testsupport.Jvm;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// Makes the cache of loaded and linked classes (JEP 483) from which [Jvm] starts the children of tests.
///
/// A JVM takes a cache only if its class path begins with the cache's jars. Those are the ones that all modules with durable nodes share.
final class AotCache {
    private static final List<String> NEEDED_JARS = List.of("leasehold-rig-", "leasehold-replication-", "slf4j-jdk14-");
    private static final Duration TRAINING_TIMEOUT = Duration.ofMinutes(5);

    private AotCache() {
    }

    /// Returns the modules with the class paths and options for the cache, which it writes to `file` if any of them can use it.
    static List<BuiltModule> provide(List<BuiltModule> modules, Path file) throws IOException, InterruptedException {
        List<BuiltModule> users = modules.stream()
                .filter(module -> NEEDED_JARS.stream().allMatch(module.classPath().toString()::contains)).toList();
        if (users.isEmpty()) {
            return modules;
        }
        List<String> jars = users.getFirst().classPath().stream()
                .filter(entry -> entry.endsWith(".jar") && users.stream().allMatch(user -> user.classPath().contains(entry))).toList();
        train(jars, file);
        return modules.stream().map(module -> !users.contains(module) ? module : new BuiltModule(module.name(), module.directory(),
                Stream.concat(jars.stream(), module.classPath().stream()).distinct().toList(),
                Stream.concat(module.options().stream(), Stream.of("-Dleasehold.test.aot=" + file)).toList())).toList();
    }

    private static void train(List<String> jars, Path file) throws IOException, InterruptedException {
        Files.deleteIfExists(file);
        Path log = Path.of(file + ".log");
        Process training = Jvm.of("io.leasehold.rig.AotTraining").shortLived().classPath(String.join(File.pathSeparator, jars))
                .options("-XX:AOTCacheOutput=" + file).builder().redirectErrorStream(true).redirectOutput(log.toFile()).start();
        if (!training.waitFor(TRAINING_TIMEOUT) || training.exitValue() != 0 || !Files.exists(file)) {
            throw new IOException("the training for the AOT cache has failed:\n" + Files.readString(log));
        }
    }
}
