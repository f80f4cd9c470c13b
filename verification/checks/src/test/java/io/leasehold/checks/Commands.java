package io.leasehold.checks;

import com.google.common.base.Splitter;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;

/// Lists what a script can say to the command line of one version.
final class Commands {
    private static final Pattern FLAG = Pattern.compile("(?<![\\w-])--[a-z][a-z0-9-]*");
    private static final Pattern LAUNCHER_CASE = Pattern.compile("(?m)^  ([\\w| -]+)\\)");

    private Commands() {
    }

    /// Returns entries such as `members add`, `node --memory` and `top --json 0`, whose number counts the values that are required.
    ///
    /// @param root of the source tree
    static Set<String> of(Path root, String classPath) throws IOException, ReflectiveOperationException {
        Set<String> found = new TreeSet<>();
        LAUNCHER_CASE.matcher(Files.readString(root.resolve("bin/leasehold"))).results()
                .flatMap(match -> Splitter.on(" | ").splitToStream(match.group(1))).forEach(name -> found.add("bin/leasehold " + name));
        // Reading the source spares the compilation of the examples.
        Path examples = root.resolve("examples/src/main/java/io/leasehold/examples");
        for (Path source : Stream.of("WordCount.java", "cli/Arguments.java").map(examples::resolve).filter(Files::exists).toList()) {
            addFlags("demo", Files.readString(source), found);
        }
        try (URLClassLoader classes = loader(classPath)) {
            addFlags("node", usage(classes.loadClass("io.leasehold.lease.NodeArguments")), found);
            addFlags("probe", usage(classes.loadClass("io.leasehold.rdma.ProbeMain")), found);
            String main = classes.findResource("io/leasehold/tools/LeaseholdMain.class") == null ? "WatchMain" : "LeaseholdMain";
            Method commandLine = classes.loadClass("io.leasehold.tools." + main).getDeclaredMethod("commandLine");
            commandLine.setAccessible(true);
            ((CommandLine) commandLine.invoke(null)).getSubcommands().forEach((name, command) -> add(name, command, found));
        }
        return found;
    }

    private static void add(String name, CommandLine command, Set<String> found) {
        found.add(name);
        command.getCommandSpec().optionsMap().forEach((flag, option) -> found.add(name + " " + flag + " " + option.arity().min()));
        command.getCommandSpec().positionalParameters().forEach(parameter -> found.add(name + " argument " + parameter.index().min()));
        command.getSubcommands().forEach((inner, subcommand) -> add(name + " " + inner, subcommand, found));
    }

    private static void addFlags(String command, String usage, Set<String> found) {
        FLAG.matcher(usage).results().forEach(flag -> found.add(command + " " + flag.group()));
    }

    private static String usage(Class<?> program) throws ReflectiveOperationException {
        Field usage = program.getDeclaredField("USAGE");
        usage.setAccessible(true);
        return (String) usage.get(null);
    }

    /// Returns a loader that shares only picocli with this JVM's classes.
    private static URLClassLoader loader(String classPath) throws IOException {
        List<URL> urls = new ArrayList<>();
        for (String entry : Splitter.on(File.pathSeparator).split(classPath)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(URL[]::new), new ClassLoader(ClassLoader.getPlatformClassLoader()) {
            @Override
            protected Class<?> findClass(String name) throws ClassNotFoundException {
                return name.startsWith("picocli.") ? Class.forName(name) : super.findClass(name);
            }
        });
    }
}
