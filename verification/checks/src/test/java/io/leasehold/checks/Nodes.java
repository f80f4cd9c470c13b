package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.trials.Child;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Memory nodes of chosen versions, each in a process of its own.
final class Nodes implements AutoCloseable {
    enum Version { RELEASED, CURRENT }

    private static final Pattern STARTED = Pattern.compile("leasehold node \\d+ at (\\S+), .*");

    private final List<Child> processes = new ArrayList<>();
    private final List<EndpointAddress> addresses = new ArrayList<>();

    private Nodes() {
    }

    /// Starts one node for each of `versions`, numbered from 0, and waits until all of them listen.
    ///
    /// @param options further ones for each node
    static Nodes start(List<Version> versions, String... options) throws IOException {
        Nodes nodes = new Nodes();
        try {
            for (Version version : versions) {
                String classPath = version == Version.RELEASED ? Project.withLibraries(Release.jar()) : Project.CLASS_PATH;
                List<Object> arguments = new ArrayList<>(List.of(options));
                arguments.addAll(List.of("--memory", "192m", "--node", nodes.processes.size(), "--until-stdin-closes"));
                nodes.processes.add(Child.start(classPath, "io.leasehold.lease.NodeMain", arguments.toArray()));
            }
            for (Child process : nodes.processes) {
                String line = new BufferedReader(new InputStreamReader(process.output(), UTF_8)).readLine();
                assertThat(line).as("first line of the node; %s", process.describe()).matches(STARTED);
                nodes.addresses.add(EndpointAddress.parse(STARTED.matcher(line).replaceFirst("$1")));
            }
            return nodes;
        } catch (Throwable e) {
            nodes.close();
            throw e;
        }
    }

    List<EndpointAddress> addresses() {
        return List.copyOf(addresses);
    }

    @Override
    public void close() {
        processes.forEach(Child::close);
    }
}
