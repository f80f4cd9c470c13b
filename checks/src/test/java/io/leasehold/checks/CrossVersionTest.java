package io.leasehold.checks;

import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.leasehold.rdma.Link;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs a released and a current client together, on released and on current nodes.
// An interrupt does not end a read from a child process, so the timeout needs a thread of its own.
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class CrossVersionTest {
    @TempDir
    static Path releasedClient;

    @BeforeAll
    static void compileReleasedClient() throws IOException {
        ReleasedClient.compile(releasedClient);
    }

    static Stream<Arguments> deployments() {
        Stream<Arguments> uniform = Stream.of(Link.TCP, Link.SHARED_MEMORY).flatMap(link -> Stream.of(Nodes.Version.values())
                .flatMap(version -> Stream.of(arguments(link, List.of(version)), arguments(link, List.of(version, version)))));
        return Stream.concat(uniform, Stream.of(arguments(Link.TCP, List.of(Nodes.Version.RELEASED, Nodes.Version.CURRENT))));
    }

    @ParameterizedTest(name = "over {0} with nodes {1}")
    @MethodSource("deployments")
    void eachClientWorksWithTheDataOfTheOther(Link link, List<Nodes.Version> versions) throws Exception {
        try (Nodes nodes = Nodes.start(versions);
                ReleasedClient released = new ReleasedClient(releasedClient, link, nodes.addresses());
                Client current = new Client(link, nodes.addresses())) {
            released.run(Client.Step.STORE);
            current.run(Client.Step.READ_AND_CHANGE);
            released.run(Client.Step.READ_CHANGED);
            current.run(Client.Step.DESTROY);
            current.run(Client.Step.FIND_NOTHING);

            current.run(Client.Step.STORE);
            released.run(Client.Step.READ_AND_CHANGE);
            current.run(Client.Step.READ_CHANGED);
            released.run(Client.Step.DESTROY);
            released.run(Client.Step.FIND_NOTHING);

            released.begin(Client.Step.CONTEND);
            current.run(Client.Step.CONTEND);
            released.await(Client.Step.CONTEND);
            released.run(Client.Step.COUNT);
            current.run(Client.Step.COUNT);
        }
    }
}
