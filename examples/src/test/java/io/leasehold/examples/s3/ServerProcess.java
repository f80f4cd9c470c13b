package io.leasehold.examples.s3;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.leasehold.rig.Child;
import io.leasehold.testsupport.Jvm;
import java.io.IOException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The example in a process of its own, which exits if a heap of 128 MiB is too little.
record ServerProcess(Child child, String node, int port) {
    private static final Pattern SERVING = Pattern.compile("s3: serving the store 's3' of (\\S+) at http://127\\.0\\.0\\.1:(\\d+)");

    static ServerProcess start(Closer owner, String... arguments) throws IOException {
        ProcessBuilder command = Jvm.of(S3.class).options("-Xmx128m", "-XX:+ExitOnOutOfMemoryError").arguments(arguments)
                .arguments("--port", "0", "--until-stdin-closes").builder();
        command.environment().putAll(Map.of("AWS_ACCESS_KEY_ID", RawClient.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY", RawClient.SECRET_KEY));
        Child child = owner.register(new Child(command));
        String line = child.readLine();
        Matcher serving = SERVING.matcher(line);
        assertThat(serving.matches()).as("%s", line).isTrue();
        return new ServerProcess(child, serving.group(1), Integer.parseInt(serving.group(2)));
    }
}
