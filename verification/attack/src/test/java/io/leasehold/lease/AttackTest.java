package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/// Hostile clients get nothing, and the report says so; where the node's device lies they get something, and it says that.
@Timeout(600)
final class AttackTest {
    private final ByteArrayOutputStream said = new ByteArrayOutputStream();

    private int attack(String... options) {
        PrintStream out = new PrintStream(said, true, StandardCharsets.UTF_8);
        return new CommandLine(new AttackMain(out)).execute(options);
    }

    @Test
    void aNodeHolds() {
        int status = attack("--seconds", "0.5", "--any-speed");
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("accesses outside a lease 0, crashes and hangs 0")
                .contains("leaks 0").endsWith("the node held\n");
        assertThat(status).isZero();
    }

    @ParameterizedTest
    @CsvSource({"WIDEN_BOUNDS,RANGES", "SKIP_INVALIDATION,KEYS"})
    void aDeviceThatLiesIsFoundOut(String lie, String attack) {
        int status = attack("--seconds", "0.5", "--any-speed", "--planted", lie, "--only", attack);
        assertThat(said.toString(StandardCharsets.UTF_8)).doesNotContain("accesses outside a lease 0")
                .endsWith("THE NODE DID NOT HOLD\n");
        assertThat(status).isEqualTo(1);
    }
}
