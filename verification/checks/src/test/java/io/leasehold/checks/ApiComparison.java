package io.leasehold.checks;

import com.google.common.base.Splitter;
import io.leasehold.rdma.internal.shared.InternalApi;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.filter.BehaviorFilter;
import japicmp.filter.ClassFilter;
import japicmp.filter.FieldFilter;
import japicmp.model.JApiClass;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import javassist.CtBehavior;
import javassist.CtClass;
import javassist.CtConstructor;

/// Finds the changes between two jars that can break a program written against the older one.
final class ApiComparison {
    private final List<String> breaks = new ArrayList<>();
    private final Set<String> overloads = new TreeSet<>();

    /// Compares the types that a program can name in `packages`.
    ///
    /// @param oldJars the jar to compare, followed by what it needs; `newJars` likewise
    /// @param guardsInternals whether that includes what the old jar marks as internal
    ApiComparison(List<Path> oldJars, List<Path> newJars, Set<String> packages, boolean guardsInternals)
            throws IOException, ClassNotFoundException {
        try (URLClassLoader oldClasses = loader(oldJars); URLClassLoader newClasses = loader(newJars)) {
            for (JApiClass change : japicmp(oldJars, newJars, guardsInternals)) {
                if (change.getOldClass().filter(type -> packages.contains(type.getPackageName())).isEmpty()) {
                    continue;
                }
                Class<?> old = oldClasses.loadClass(change.getFullyQualifiedName());
                if (!isAccessible(old)) {
                    continue;
                }
                if (!change.isBinaryCompatible() || !change.isSourceCompatible()) {
                    breaks.add(describe(change));
                    continue;
                }
                Class<?> current = newClasses.loadClass(old.getName());
                CtClass marked = change.getOldClass().orElseThrow();
                overloads.addAll(Overloads.added(old, current, name -> guardsInternals || !isOnlyInternal(marked, name)));
                String before = shape(old);
                String after = shape(current);
                // A class that was final had no cases to switch over, and a pattern of it also matches a new subclass.
                boolean mayGainSubclasses = Modifier.isFinal(old.getModifiers()) && !old.isRecord() && !old.isEnum();
                if (!mayGainSubclasses && !before.equals(after)) {
                    breaks.add(old.getName() + " had " + before + " and has " + after);
                }
            }
        }
    }

    /// Describes each breaking change other than the [#overloads].
    List<String> breaks() {
        return breaks;
    }

    /// Returns the added [Overloads].
    Set<String> overloads() {
        return overloads;
    }

    private static boolean isOnlyInternal(CtClass type, String name) {
        Stream<CtBehavior> members = name.equals(Overloads.CONSTRUCTOR) ? Stream.<CtBehavior>of(type.getConstructors())
                : Stream.<CtBehavior>of(type.getMethods()).filter(method -> method.getName().equals(name));
        return members.filter(member -> Overloads.isVisible(member.getModifiers()))
                .allMatch(member -> member.hasAnnotation(InternalApi.class));
    }

    /// Returns what record patterns, exhaustive switches and ordinals depend on. japicmp lets all of it grow.
    private static String shape(Class<?> type) {
        if (type.isRecord()) {
            return "components " + Stream.of(type.getRecordComponents())
                    .map(component -> component.getGenericType().getTypeName() + " " + component.getName()).toList();
        }
        if (type.isEnum()) {
            return "constants " + Stream.of(type.getEnumConstants()).map(constant -> ((Enum<?>) constant).name()).toList();
        }
        return type.isSealed() ? "cases " + Stream.of(type.getPermittedSubclasses()).map(Class::getName).toList() : "no fixed cases";
    }

    /// The members of a package-private interface are public, yet no program can name them.
    private static boolean isAccessible(Class<?> type) {
        return Overloads.isVisible(type.getModifiers()) && (type.getEnclosingClass() == null || isAccessible(type.getEnclosingClass()));
    }

    private static List<JApiClass> japicmp(List<Path> oldJars, List<Path> newJars, boolean guardsInternals) {
        var options = new JarArchiveComparatorOptions();
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        options.setOldClassPath(classPath(oldJars));
        options.setNewClassPath(classPath(newJars));
        // japicmp counts the loss of a package-private constructor as a break.
        options.getFilters().getExcludes().add((BehaviorFilter) member -> member instanceof CtConstructor
                && !Overloads.isVisible(member.getModifiers()));
        if (!guardsInternals) {
            options.getFilters().getExcludes().addAll(List.of((ClassFilter) ApiComparison::isInternal,
                    (BehaviorFilter) method -> method.hasAnnotation(InternalApi.class),
                    (FieldFilter) field -> field.hasAnnotation(InternalApi.class)));
        }
        return new JarArchiveComparator(options).compare(new JApiCmpArchive(oldJars.getFirst().toFile(), "old"),
                new JApiCmpArchive(newJars.getFirst().toFile(), "new"));
    }

    /// Whether the type, a type around it or its package is for Leasehold's own modules.
    static boolean isInternal(CtClass type) {
        Stream<String> outer = Stream.iterate(type.getName(), name -> !name.isEmpty(),
                name -> name.substring(0, Math.max(0, name.lastIndexOf('$'))));
        return type.getName().contains(".internal.") || Stream.concat(outer, Stream.of(type.getPackageName() + ".package-info"))
                .map(type.getClassPool()::getOrNull).anyMatch(one -> one != null && one.hasAnnotation(InternalApi.class));
    }

    private static String describe(JApiClass change) {
        Options options = Options.newDefault();
        options.setOutputOnlyModifications(true);
        String details = new StdoutOutputGenerator(options, new ArrayList<>(List.of(change))).generate();
        // The first line is a heading.
        return change.getFullyQualifiedName() + " is incompatible:" + details.substring(details.indexOf('\n'));
    }

    static URLClassLoader loader(List<Path> jars) throws IOException {
        List<URL> urls = new ArrayList<>();
        for (String entry : classPath(jars)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    private static List<String> classPath(List<Path> jars) {
        return Splitter.on(File.pathSeparator).splitToList(Project.withLibraries(jars.toArray(Path[]::new)));
    }
}
