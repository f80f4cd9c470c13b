package io.leasehold.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.EndpointAddress;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Ports;
import io.leasehold.trials.Child;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Nodes of chosen versions, each in a process of its own.
final class Nodes implements AutoCloseable {
    enum Version {
        V0_1_0, V0_2_0, V0_3_0, V0_4_0, CURRENT;

        static Version of(Release release) {
            return valueOf(release.name());
        }

        /// The classes of the tests give a node the object type [Journal].
        String classPath() throws IOException {
            return this == CURRENT ? Project.CLASS_PATH
                    : Project.withLibraries(Release.valueOf(name()).jar(), Project.MODULE.resolve("target/test-classes"));
        }
    }

    private static final Pattern STARTED = Pattern.compile("leasehold node \\d+ at (\\S+), .*");
    private static final int STOP_SECONDS = 15;

    private final IntFunction<List<?>> options;
    private final Map<Integer, Child> processes = new TreeMap<>();
    private final Map<Integer, Version> versions = new TreeMap<>();
    private final Map<Integer, EndpointAddress> addresses = new TreeMap<>();

    private Nodes(IntFunction<List<?>> options) {
        this.options = options;
    }

    /// Starts one volatile node for each of `versions`, numbered from 0, and waits until all of them listen.
    ///
    /// @param options further ones for each node
    static Nodes start(List<Version> versions, String... options) throws IOException {
        return start(versions, _ -> List.of(options));
    }

    /// The same for the members of a durable cluster, whose data directories lie in `directory` and are named by their numbers.
    static Nodes startDurable(List<Version> versions, Path directory) throws IOException {
        String members = versions.stream().map(_ -> "127.0.0.1:" + Ports.unused()).collect(Collectors.joining(","));
        return start(versions, node -> List.of("--data", directory.resolve(String.valueOf(node)), "--members", members));
    }

    private static Nodes start(List<Version> versions, IntFunction<List<?>> options) throws IOException {
        Nodes nodes = new Nodes(options);
        try {
            for (int node = 0; node < versions.size(); node++) {
                nodes.launch(node, versions.get(node));
            }
            for (int node = 0; node < versions.size(); node++) {
                nodes.awaitListening(node);
            }
            return nodes;
        } catch (Throwable e) {
            nodes.close();
            throw e;
        }
    }

    private void launch(int node, Version version) throws IOException {
        versions.put(node, version);
        processes.put(node, Child.start(jvmOf(node, version), Map.of()));
    }

    private Jvm jvmOf(int node, Version version) throws IOException {
        List<Object> arguments = new ArrayList<>(options.apply(node));
        arguments.addAll(List.of("--memory", "192m", "--node", node, "--until-stdin-closes"));
        return Jvm.of("io.leasehold.lease.NodeMain").classPath(version.classPath()).arguments(arguments);
    }

    private void awaitListening(int node) throws IOException {
        Child process = processes.get(node);
        String line = new BufferedReader(new InputStreamReader(process.output(), UTF_8)).readLine();
        assertThat(line).as("first line of the node; %s", process.describe()).matches(STARTED);
        addresses.put(node, EndpointAddress.parse(STARTED.matcher(line).replaceFirst("$1")));
    }

    List<EndpointAddress> addresses() {
        return List.copyOf(addresses.values());
    }

    /// Sends SIGTERM, and waits until the node has ended. A released node can hang while it stops, so it is killed after a while,
    /// as a service manager would do.
    void stop(int node) {
        ProcessHandle process = processes.get(node).handle();
        process.destroy();
        if (versions.get(node) != Version.CURRENT) {
            process.onExit().completeOnTimeout(process, STOP_SECONDS, TimeUnit.SECONDS).join().destroyForcibly();
        }
        process.onExit().join();
    }

    /// Starts a node that was stopped, with the same options.
    void restart(int node, Version version) throws IOException {
        launch(node, version);
        awaitListening(node);
    }

    /// Starts a node that was stopped and is to refuse that, and returns what it has said when it has ended.
    String refusalOf(int node, Version version) throws IOException {
        Process process = jvmOf(node, version).shortLived().builder().redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.onExit().join().exitValue()).as(said).isOne();
        return said;
    }

    /// Kills the nodes, and waits until none can write to its directory.
    void kill() {
        processes.values().forEach(Child::close);
        processes.values().forEach(process -> process.handle().onExit().join());
    }

    @Override
    public void close() {
        kill();
    }
}
