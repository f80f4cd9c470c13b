package io.leasehold.testkit.simulation;

import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/// Starts JVMs in which simulations can run: with the agent, and with access to what makes virtual threads.
public final class SimulationJvm {
    /// The name of the file that is written.
    public static final String AGENT = "simulation-agent.jar";

    private SimulationJvm() {
    }

    /// A JVM with the class path of this one that runs `main` with `arguments`; it shares the standard streams.
    ///
    /// @param directory where its agent is written; nobody needs it when the JVM has ended
    public static ProcessBuilder of(Path directory, Class<?> main, List<String> arguments) throws IOException {
        return of(directory, main, arguments, List.of());
    }

    /// As [#of(Path, Class, List)], with `options` for `java` that override the usual ones.
    public static ProcessBuilder of(Path directory, Class<?> main, List<String> arguments, List<String> options) throws IOException {
        Path agent = writeAgent(directory);
        return Jvm.of(main).shortLived().options("-javaagent:" + agent, "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "--add-opens=java.base/java.util.concurrent=ALL-UNNAMED",
                // Threads of a killed process never end; they are garbage like anything else.
                "-Djdk.trackAllThreads=false",
                // The order in which sets of objects without a hash code are gone through must not depend on what was before.
                "-XX:+UnlockExperimentalVMOptions", "-XX:hashCode=2",
                // The code under test may catch the error and then fail in any way, for which its seed would get the blame.
                "-XX:+ExitOnOutOfMemoryError",
                "-Xmx1g", "-Xlog:cds=off", "-Xlog:cds+dynamic=off").options(options).arguments(arguments).builder().inheritIO();
    }

    /// The agent is a manifest and the class that the JDK's own classes call; the rest is on the class path.
    private static Path writeAgent(Path directory) throws IOException {
        Path jar = directory.resolve(AGENT);
        Manifest manifest = new Manifest();
        Attributes main = manifest.getMainAttributes();
        main.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        main.putValue("Premain-Class", Rewriter.class.getName());
        main.putValue("Boot-Class-Path", jar.getFileName().toString());
        main.putValue("Can-Retransform-Classes", "true");
        try (OutputStream file = Files.newOutputStream(jar); JarOutputStream out = new JarOutputStream(file, manifest)) {
            for (Class<?> type : List.of(Redirected.class, Redirected.World.class)) {
                String name = type.getName().replace('.', '/') + ".class";
                out.putNextEntry(new JarEntry(name));
                try (InputStream in = type.getClassLoader().getResourceAsStream(name)) {
                    in.transferTo(out);
                }
                out.closeEntry();
            }
        }
        return jar;
    }
}
