package io.leasehold.tools;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;

/// Reaches a node as programs other than ours do.
final class Outside {
    private Outside() {
    }

    static String request(Shell.Node node, String line, String host) {
        URI server = URI.create(node.http());
        try (Socket socket = new Socket(server.getHost(), server.getPort())) {
            socket.getOutputStream().write((line + " HTTP/1.0\r\nHost: " + host + "\r\n\r\n").getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static String get(Shell.Node node, String path) {
        return request(node, "GET " + path, "localhost");
    }

    /// Returns the output of a program that must succeed, and skips the test where it is not installed.
    static String program(Path directory, String input, String... command) throws IOException, InterruptedException {
        Path errors = directory.resolve("errors");
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(errors.toFile())
                .redirectInput(Files.writeString(directory.resolve("input"), input).toFile());
        Process process;
        try {
            process = builder.start();
        } catch (IOException e) {
            return abort(e.getMessage());
        }
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as("%s%s", output, Files.readString(errors)).isZero();
        return output;
    }
}
