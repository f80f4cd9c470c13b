package io.leasehold.testsupport;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Builds the command of a child JVM, which gets the JDK, the class path and the [Tier] of this one, and native access. Not thread-safe.
public final class Jvm {
    /// Surefire starts its JVMs from a jar that holds only a manifest, and tells the real class path by a property of its own.
    public static final String CLASS_PATH = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    /// The AOT cache that `bin/test` has made for that class path, or empty.
    private static final String AOT_CACHE = System.getProperty("leasehold.test.aot", "");

    private final String mainClass;
    private final List<String> options = new ArrayList<>();
    private final List<String> arguments = new ArrayList<>();
    private final @Nullable Path launcher;
    private String classPath = CLASS_PATH;

    private Jvm(String mainClass, @Nullable Path launcher) {
        this.mainClass = mainClass;
        this.launcher = launcher;
    }

    /// A JVM that an archive's launcher starts for one of its commands. Options and another class path add to the launcher's own.
    public static Jvm launchedBy(Path launcher, String command) {
        return new Jvm(command, launcher);
    }

    /// A JVM that runs `main`.
    public static Jvm of(Class<?> main) {
        return of(main.getName());
    }

    /// A JVM that runs the class of this name.
    public static Jvm of(String mainClass) {
        return new Jvm(mainClass, null);
    }

    /// Adds options for `java`.
    public Jvm options(String... more) {
        return options(List.of(more));
    }

    /// Adds options for `java`.
    public Jvm options(List<String> more) {
        options.addAll(more);
        return this;
    }

    /// For a JVM that lives for seconds, in which the optimising compiler and a parallel collector cost more than they gain.
    public Jvm shortLived() {
        return options("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");
    }

    /// Sets another class path than [#CLASS_PATH].
    public Jvm classPath(String path) {
        classPath = path;
        return this;
    }

    /// Adds arguments for the main class.
    public Jvm arguments(String... more) {
        return arguments(List.of(more));
    }

    /// Adds arguments for the main class, each as its `toString()`.
    public Jvm arguments(List<?> more) {
        more.forEach(argument -> arguments.add(argument.toString()));
        return this;
    }

    /// The command, for callers that put another program in front of it.
    public List<String> command() {
        if (launcher != null) {
            return new ArrayList<>(Stream.concat(Stream.of("env", "JAVA_HOME=" + System.getProperty("java.home"),
                    "LEASEHOLD_JAVA_OPTS=" + String.join(" ", options),
                    "LEASEHOLD_CLASS_PATH=" + (classPath.equals(CLASS_PATH) ? "" : classPath), launcher.toString(), mainClass),
                    arguments.stream()).toList());
        }
        List<String> command = new ArrayList<>(List.of(tool("java"), "--enable-native-access=ALL-UNNAMED",
                "-D" + Tier.PROPERTY + "=" + Tier.NAME));
        if (Tier.isQuick()) {
            // At small counts the optimising compiler takes more processor time than it saves.
            command.add("-XX:TieredStopAtLevel=1");
            // So does G1. A JVM does not start with two collectors.
            if (options.stream().noneMatch(option -> option.matches("-XX:\\+Use\\w+GC"))) {
                command.add("-XX:+UseSerialGC");
            }
            // A child lives for seconds, much of which goes into loading classes that the long tier verifies.
            command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"));
        }
        if (canUseAotCache()) {
            // A JVM that refuses the cache starts without it, and must not say so among the output.
            command.addAll(List.of("-XX:AOTCache=" + AOT_CACHE, "-Xlog:aot*=off,cds*=off"));
        }
        command.addAll(options);
        command.addAll(List.of("-cp", classPath, mainClass));
        command.addAll(arguments);
        return command;
    }

    /// With an agent or a changed module graph, the JVM would drop the cache, and the JDK's own archive with it.
    private boolean canUseAotCache() {
        return !AOT_CACHE.isEmpty() && classPath.equals(CLASS_PATH)
                && options.stream().noneMatch(option -> option.startsWith("--add-") || option.startsWith("-javaagent"));
    }

    /// A builder for the command, for callers that redirect its streams.
    public ProcessBuilder builder() {
        ProcessBuilder builder = new ProcessBuilder(command());
        builder.environment().put("XDG_STATE_HOME", StateHome.DIRECTORY.toString());
        return builder;
    }

    /// Starts it with pipes for its standard input and output. It shares the standard error of this process.
    public Process start() throws IOException {
        return builder().redirectError(ProcessBuilder.Redirect.INHERIT).start();
    }

    /// The path of a program of this JDK, such as `jcmd`.
    public static String tool(String name) {
        return Path.of(System.getProperty("java.home"), "bin", name).toString();
    }
}
