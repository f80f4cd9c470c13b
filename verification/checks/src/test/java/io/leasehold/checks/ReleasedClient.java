package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// A [Client] or [DurableClient] that is compiled against a release and runs on it, in a process of its own.
final class ReleasedClient implements AutoCloseable {
    private static final Map<Program, Path> COMPILED = new HashMap<>();

    private final Child process;

    private record Program(Release release, Class<?> main) {
    }

    private ReleasedClient(Child process) {
        this.process = process;
    }

    static ReleasedClient of(Release release, Class<?> main, Link link, List<EndpointAddress> nodes) throws IOException {
        String classPath = Project.withLibraries(classes(new Program(release, main)), release.jar());
        return new ReleasedClient(new Child(Child.small(Jvm.of(main)).classPath(classPath).arguments(link.name()).arguments(nodes)
                .builder()));
    }

    private static synchronized Path classes(Program program) throws IOException {
        if (!COMPILED.containsKey(program)) {
            Path jar = program.release.jar();
            Path classes = Files.createTempDirectory(jar.getParent(), "client");
            Path sources = Project.MODULE.resolve("src/test/java");
            Path main = sources.resolve(program.main.getName().replace('.', '/') + ".java");
            assertThat(Javac.compile(List.of(main), Project.withLibraries(jar), classes, "-sourcepath", sources.toString())).isEmpty();
            COMPILED.put(program, classes);
        }
        return COMPILED.get(program);
    }

    void run(Enum<?> step) throws IOException {
        begin(step);
        await(step);
    }

    void begin(Enum<?> step) {
        process.tell(step.name());
    }

    void await(Enum<?> step) throws IOException {
        assertThat(process.output().readLine()).as("the step that the released client completed; see its standard error")
                .isEqualTo(step.name());
    }

    @Override
    public void close() {
        process.close();
    }
}
