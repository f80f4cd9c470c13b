package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.Multimaps;
import com.google.common.collect.Streams;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.params.ParameterizedTest;

/// Tells which tier runs a test method of any module. It parses the sources, since Maven may compile that module after this one.
final class TestSources {
    /// Of those that a method and its class state, the last one counts.
    enum Runs { QUICK, LONG, ON_DEVICE, NEVER }

    /// @param isBasic whether it lacks the tag `system`
    record TestMethod(String name, Runs runs, boolean isBasic) {
    }

    private static final Pattern TEST = Pattern.compile("[@.](Test|TestFactory|ParameterizedTest|RepeatedTest|Property|Example)\\b");
    private static final Pattern DISABLED = Pattern.compile("[@.](Disabled\\b|DisabledIf|EnabledIf)");

    private final ImmutableListMultimap<String, Path> files;
    private final Map<String, List<ClassTree>> parsed = new HashMap<>();

    TestSources(List<Path> sources) {
        files = Multimaps.index(sources, file -> file.getFileName().toString().replace(".java", ""));
    }

    /// Returns the declared and inherited tests of the classes with this simple name, if the build takes them for test classes.
    List<TestMethod> of(String name) {
        return classes(name).stream().filter(type -> name.matches(".*(Test|Properties)") && type.getKind() == Tree.Kind.CLASS
                && !type.getModifiers().getFlags().contains(Modifier.ABSTRACT)).flatMap(type -> testsOf(type).stream()).toList();
    }

    private List<TestMethod> testsOf(ClassTree type) {
        List<ClassTree> hierarchy = hierarchyOf(type).toList();
        Runs ofClass = hierarchy.stream().map(one -> stated(one.getModifiers())).reduce(Runs.QUICK, Comparators::max);
        boolean isBasic = hierarchy.stream().allMatch(one -> isBasic(one.getModifiers()));
        Map<String, MethodTree> methods = new TreeMap<>();
        for (ClassTree owner : hierarchy) {
            for (Tree member : owner.getMembers()) {
                if (member instanceof MethodTree method) {
                    methods.putIfAbsent(method.getName() + "/" + method.getParameters().size(), method);
                }
            }
        }
        return methods.values().stream().filter(method -> TEST.matcher(method.getModifiers().toString()).find())
                .map(method -> new TestMethod(method.getName().toString(), Comparators.max(ofClass, stated(method.getModifiers())),
                        isBasic && isBasic(method.getModifiers()))).toList();
    }

    private static boolean isBasic(ModifiersTree modifiers) {
        return !modifiers.toString().contains("Tag(\"system\")");
    }

    /// A class comes before those whose methods it overrides.
    private Stream<ClassTree> hierarchyOf(ClassTree type) {
        Stream<Tree> parents = Stream.concat(Stream.ofNullable(type.getExtendsClause()), type.getImplementsClause().stream());
        return Stream.concat(Stream.of(type), parents.flatMap(parent -> classes(parent.toString()).stream()).flatMap(this::hierarchyOf));
    }

    private static Runs stated(ModifiersTree modifiers) {
        String text = modifiers.toString();
        if (DISABLED.matcher(text).find() || modifiers.getFlags().contains(Modifier.PRIVATE)) {
            return Runs.NEVER;
        }
        return text.contains("Tag(\"rdma\")") ? Runs.ON_DEVICE : text.contains("Tag(\"long\")") ? Runs.LONG : Runs.QUICK;
    }

    private List<ClassTree> classes(String name) {
        return files.containsKey(name) ? parsed.computeIfAbsent(name, _ -> parse(files.get(name))) : List.of();
    }

    private static List<ClassTree> parse(List<Path> sources) {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager manager = compiler.getStandardFileManager(null, Locale.ROOT, UTF_8)) {
            JavacTask task = (JavacTask) compiler.getTask(null, manager, null, List.of("-proc:none", "-cp", ""), null,
                    manager.getJavaFileObjectsFromPaths(sources));
            return Streams.stream(task.parse()).map(unit -> (ClassTree) unit.getTypeDecls().getFirst()).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
