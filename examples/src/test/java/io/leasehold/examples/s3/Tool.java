package io.leasehold.examples.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.base.Splitter;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// An installed client of S3. It gets a home and a configuration of its own, which name only a server on loopback.
record Tool(String program, Path home, int port, String secretKey) {
    record Result(int status, String output) {
    }

    Tool(String program, Path home, int port) {
        this(program, home, port, RawClient.SECRET_KEY);
    }

    /// Returns what the client prints; it must succeed.
    String run(Object... arguments) throws IOException, InterruptedException {
        Result result = attempt(arguments);
        String end = result.output().substring(Math.max(0, result.output().length() - 2000));
        assertThat(result.status()).as("%s %s: %s", program, List.of(arguments), end).isZero();
        return result.output();
    }

    Result attempt(Object... arguments) throws IOException, InterruptedException {
        String path = System.getenv("PATH");
        List<String> command = new ArrayList<>(Splitter.on(File.pathSeparator).splitToStream(path).map(one -> Path.of(one, program))
                .filter(Files::isExecutable).limit(1).map(Path::toString).toList());
        assumeTrue(!command.isEmpty(), program + " is not installed; bin/test --all installs it");
        Path config = Files.writeString(home.resolve("config"), config());
        command.addAll(program.equals("aws") ? List.of("--endpoint-url", "http://127.0.0.1:" + port) : List.of("--config=" + config));
        List.of(arguments).forEach(argument -> command.add(argument.toString()));
        Path output = home.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().clear();
        builder.environment().putAll(Map.of("PATH", path, "HOME", home.toString(), "LC_ALL", "C.UTF-8", "AWS_PAGER", "",
                "AWS_EC2_METADATA_DISABLED", "true"));
        if (program.equals("aws")) {
            builder.environment().put("AWS_CONFIG_FILE", config.toString());
        }
        Process process = builder.start();
        try {
            process.getOutputStream().close();
            assertThat(process.waitFor(5, TimeUnit.MINUTES)).as("%s has ended", command).isTrue();
            return new Result(process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
    }

    /// Where retries can be turned off they are, so that they hide no error of the server.
    private String config() {
        String template = switch (program) {
            case "aws" -> """
                    [default]
                    aws_access_key_id = ACCESS
                    aws_secret_access_key = SECRET
                    region = us-east-1
                    retry_mode = standard
                    max_attempts = 1
                    s3 =
                      addressing_style = path
                      signature_version = s3v4
                    """;
            case "s3cmd" -> """
                    [default]
                    access_key = ACCESS
                    secret_key = SECRET
                    host_base = ENDPOINT
                    host_bucket = ENDPOINT
                    bucket_location = us-east-1
                    use_https = False
                    """;
            default -> """
                    [store]
                    type = s3
                    provider = Other
                    env_auth = false
                    access_key_id = ACCESS
                    secret_access_key = SECRET
                    endpoint = http://ENDPOINT
                    force_path_style = true
                    """;
        };
        return template.replace("ENDPOINT", "127.0.0.1:" + port).replace("ACCESS", RawClient.ACCESS_KEY).replace("SECRET", secretKey);
    }
}
