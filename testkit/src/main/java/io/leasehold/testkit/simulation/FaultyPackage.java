package io.leasehold.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/// Loads the classes of one package and its subpackages anew, with faults planted in them: what has those classes from here is wrong,
/// and nobody else.
///
/// So a test can be run on a library that behaves as others have published it, to show that it would notice.
public final class FaultyPackage extends ClassLoader {
    static {
        registerAsParallelCapable();
    }

    private final String prefix;
    /// The classes with faults.
    private final Map<String, byte[]> faulty = new HashMap<>();

    /// @param neighbour a class of the package; all others come from its loader
    /// @param faults in classes of the package
    /// @throws IllegalStateException if a fault has lost its place
    public FaultyPackage(Class<?> neighbour, List<PlantedFault> faults) {
        super(neighbour.getClassLoader());
        prefix = neighbour.getPackageName() + ".";
        ClassFile classFile = ClassFile.of(ClassFile.DebugElementsOption.DROP_DEBUG);
        for (PlantedFault fault : faults) {
            byte[] before = faulty.containsKey(fault.type()) ? faulty.get(fault.type()) : bytes(fault.type());
            if (before == null) {
                throw new IllegalStateException("there is no " + fault.type() + " any more to plant '" + fault.name() + "' in");
            }
            faulty.put(fault.type(), classFile.transformClass(classFile.parse(before), fault.transform()));
        }
    }

    /// Asserts that a test passes without `faults`, and that with them it fails as expected. Any failure would not do, since a linkage
    /// error is one too.
    ///
    /// @param neighbour a class of the package
    /// @param expected a regular expression that must be found in a failure or its causes, each as its `toString()`
    public static void assertDetects(Class<?> neighbour, List<PlantedFault> faults, Class<?> test, String method, String expected) {
        assertThat(new FaultyPackage(neighbour, List.of()).failures(test, method)).as("failures of %s without a fault", method).isEmpty();
        List<Throwable> failures = new FaultyPackage(neighbour, faults).failures(test, method).stream()
                .flatMap(failure -> Stream.iterate(failure, Objects::nonNull, Throwable::getCause)).toList();
        assertThat(failures).as("failures of %s with the fault", method).noneMatch(LinkageError.class::isInstance)
                .map(Throwable::toString).anyMatch(Pattern.compile(expected, Pattern.DOTALL).asPredicate(), expected);
    }

    /// Runs one test method of the package, with all its arguments.
    ///
    /// @return what it failed with; empty if it passed
    /// @throws IllegalArgumentException if there is no such test
    public List<Throwable> failures(Class<?> test, String method) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        // The launcher that runs the caller has listeners of its own, which this is nothing for.
        LauncherConfig quiet = LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false)
                .enableLauncherSessionListenerAutoRegistration(false).enableLauncherDiscoveryListenerAutoRegistration(false).build();
        LauncherFactory.create(quiet).execute(LauncherDiscoveryRequestBuilder.request().selectors(select(test.getName(), method))
                .filters(EngineFilter.includeEngines("junit-jupiter")).build(), listener);
        if (listener.getSummary().getTestsStartedCount() == 0) {
            throw new IllegalArgumentException(test.getName() + "." + method + " is no test that runs here");
        }
        return listener.getSummary().getFailures().stream().map(TestExecutionSummary.Failure::getException).toList();
    }

    private DiscoverySelector select(String test, String method) {
        try {
            Class<?> type = loadClass(test);
            return Arrays.stream(type.getDeclaredMethods()).filter(one -> one.getName().equals(method)).findFirst()
                    .map(one -> DiscoverySelectors.selectMethod(type, one))
                    .orElseThrow(() -> new IllegalArgumentException("there is no " + test + "." + method));
        } catch (ClassNotFoundException e) {
            throw new IllegalArgumentException("there is no " + test + " beside " + prefix, e);
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith(prefix)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? findClass(name) : loaded;
        }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        byte[] bytes = faulty.containsKey(name) ? faulty.get(name) : bytes(name);
        if (bytes == null) {
            throw new ClassNotFoundException(name);
        }
        return defineClass(name, bytes, 0, bytes.length);
    }

    private byte @Nullable [] bytes(String name) {
        try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
            return in == null ? null : in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
