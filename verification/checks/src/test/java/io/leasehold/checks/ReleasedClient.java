package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.trials.Child;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// A [Client] that is compiled against the release and runs on it, in a process of its own.
final class ReleasedClient implements AutoCloseable {
    private final Child process;
    private final BufferedReader output;

    /// @param classes the directory that [#compile] has filled
    ReleasedClient(Path classes, Link link, List<EndpointAddress> nodes) throws IOException {
        process = Child.start(Project.withLibraries(classes, Release.jar()), Client.class.getName(),
                Stream.concat(Stream.of(link), nodes.stream()).toArray());
        output = new BufferedReader(new InputStreamReader(process.output(), UTF_8));
    }

    static void compile(Path classes) throws IOException {
        Path sources = Project.MODULE.resolve("src/test/java");
        Path main = sources.resolve(Client.class.getName().replace('.', '/') + ".java");
        assertThat(Javac.compile(List.of(main), Project.withLibraries(Release.jar()), classes, "-sourcepath", sources.toString()))
                .isEmpty();
    }

    void run(Client.Step step) throws IOException {
        begin(step);
        await(step);
    }

    void begin(Client.Step step) {
        process.tell(step.name());
    }

    void await(Client.Step step) throws IOException {
        assertThat(output.readLine()).as("the step that the released client completed; see its standard error").isEqualTo(step.name());
    }

    @Override
    public void close() {
        process.close();
    }
}
