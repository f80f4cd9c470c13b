package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// Runs the model checker in an empty directory.
record Spin(Path scratch) {
    /// Searches the model in a resource, with the macro `variant`, and returns the report.
    String search(String name, String variant, String optimisation, String searchOption) throws IOException, InterruptedException {
        try (InputStream model = getClass().getResourceAsStream("/" + name)) {
            Files.copy(model, scratch.resolve(name));
        }
        run("spin", "-D" + variant, "-a", name);
        run("gcc", optimisation, "-w", "-DSAFETY", "-D" + searchOption, "-o", "pan", "pan.c");
        return run("./pan", "-w24");
    }

    private String run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).directory(scratch.toFile()).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
