package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Child;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.util.List;

/// A [Client] or [DurableClient] that is compiled against a release and runs on it, in a process of its own.
final class ReleasedClient implements AutoCloseable {
    private final Child process;

    private ReleasedClient(Child process) {
        this.process = process;
    }

    static ReleasedClient of(Release release, Class<?> main, Link link, List<EndpointAddress> nodes) throws IOException {
        String classPath = Project.withLibraries(release.clientJar(main), release.jar());
        return new ReleasedClient(new Child(Child.small(Jvm.of(main)).classPath(classPath).arguments(link.name()).arguments(nodes)
                .builder()));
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
