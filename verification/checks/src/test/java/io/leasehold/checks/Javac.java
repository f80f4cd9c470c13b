package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/// Runs the compiler inside this JVM, so that it warms up once for all modules.
final class Javac {
    private Javac() {
    }

    /// Compiles `sources` on the class path, without module descriptors, and returns the errors and warnings.
    static List<String> compile(List<Path> sources, String classPath, Path output, String... options) throws IOException {
        return run(JavaCompiler.CompilationTask::call, sources, classPath, Lists.asList("-d", output.toString(), options));
    }

    /// As [#compile], but writes no class, and reads only the declarations of sources on the class path.
    static List<String> analyse(List<Path> sources, String classPath, String... options) throws IOException {
        return run(task -> {
            // The public JavacTask.analyze() would analyse those sources too.
            try {
                Object classes = task.getClass().getMethod("enter").invoke(task);
                return ((Iterable<?>) task.getClass().getMethod("analyze", Iterable.class).invoke(task, classes)).iterator().hasNext();
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(e);
            }
        }, sources, classPath, List.of(options));
    }

    private static List<String> run(Predicate<JavaCompiler.CompilationTask> work, List<Path> sources, String classPath,
            List<String> options) throws IOException {
        List<Path> units = sources.stream().filter(source -> !source.endsWith("module-info.java")).toList();
        if (units.isEmpty()) {
            return List.of();
        }
        List<String> all = new ArrayList<>(List.of("-proc:none", "-Xlint:none", "-cp", classPath));
        all.addAll(options);
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        var diagnostics = new DiagnosticCollector<JavaFileObject>();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(diagnostics, Locale.ROOT, UTF_8)) {
            boolean succeeded = work.test(compiler.getTask(null, files, diagnostics, all, null, files.getJavaFileObjectsFromPaths(units)));
            List<String> findings = diagnostics.getDiagnostics().stream().filter(one -> one.getKind() != Diagnostic.Kind.NOTE)
                    .map(one -> "\n" + one).toList();
            return succeeded || !findings.isEmpty() ? findings : List.of("javac crashed; see the standard error");
        }
    }
}
