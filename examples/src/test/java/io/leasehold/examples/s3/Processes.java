package io.leasehold.examples.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.NodeMain;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Starts nodes and servers as processes, and kills them at the end.
final class Processes implements AutoCloseable {
    private static final Pattern NODE = Pattern.compile("leasehold node \\d+ at (\\S+), .*");
    private static final Pattern SERVER = Pattern.compile("s3: serving the store 's3' of (\\S+) at http://127\\.0\\.0\\.1:(\\d+)");

    private final List<Process> started = new ArrayList<>();

    record Server(Process process, String node, int port) {
    }

    Process node(String... arguments) throws IOException {
        return start(Jvm.of(NodeMain.class).shortLived().options("--sun-misc-unsafe-memory-access=allow").arguments(arguments)
                .arguments("--until-stdin-closes").builder());
    }

    static String addressOf(Process node) throws IOException {
        return greeting(node, NODE).group(1);
    }

    /// Its heap has 128 MiB, and it exits if that is too little.
    Server server(String... arguments) throws IOException {
        ProcessBuilder builder = Jvm.of(S3.class).options("-Xmx128m", "-XX:+ExitOnOutOfMemoryError").arguments(arguments)
                .arguments("--port", "0", "--until-stdin-closes").builder();
        builder.environment().putAll(Map.of("AWS_ACCESS_KEY_ID", RawClient.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY", RawClient.SECRET_KEY));
        Process process = start(builder);
        Matcher greeting = greeting(process, SERVER);
        return new Server(process, greeting.group(1), Integer.parseInt(greeting.group(2)));
    }

    private Process start(ProcessBuilder builder) throws IOException {
        started.add(builder.redirectError(ProcessBuilder.Redirect.INHERIT).start());
        return started.getLast();
    }

    private static Matcher greeting(Process process, Pattern pattern) throws IOException {
        String line = String.valueOf(process.inputReader().readLine());
        Matcher greeting = pattern.matcher(line);
        assertThat(greeting.matches()).as("%s", line).isTrue();
        return greeting;
    }

    @Override
    public void close() {
        started.forEach(Process::destroyForcibly);
        started.forEach(process -> process.onExit().join());
    }
}
