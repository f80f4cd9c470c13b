package io.leasehold.attack.hostile;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Tier;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/// Hostile clients get nothing, and the report says so; where the node's device lies they get something, and it says that.
@Timeout(600)
@Tag("system")
final class AttackTest {
    /// With 0, each attack runs exactly one round.
    private static final String SECONDS = "--seconds=" + Tier.of(0.0, 0.5);
    private static final String SEED = "--seed=" + Tier.of(Tier.QUICK_SEED, 0L);
    /// Only a hang takes this long.
    private static final Duration HANG = Duration.ofMinutes(1);
    private static final Timeouts TIMEOUTS = new Timeouts(HANG, HANG, HANG, HANG, HANG.multipliedBy(3));

    private final ByteArrayOutputStream said = new ByteArrayOutputStream();

    private int attack(String... options) {
        PrintStream out = new PrintStream(said, true, StandardCharsets.UTF_8);
        return new CommandLine(new AttackMain(out, TIMEOUTS)).execute(options);
    }

    @Test
    void aNodeHolds() {
        int status = attack(SECONDS, SEED, "--any-speed");
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("accesses outside a lease 0, crashes and hangs 0")
                .contains("leaks 0").endsWith("the node held\n");
        assertThat(status).as(said.toString(StandardCharsets.UTF_8)).isZero();
    }

    @Test
    void aNodeThatRunsForbiddenCallsIsFoundOut() {
        int status = attack("--seconds=0", SEED, "--any-speed", "--without-policy", "--only", "CALLS");
        assertThat(said.toString(StandardCharsets.UTF_8)).contains("a guessed id opened a map", "a reader has written",
                "a reader has changed a queue or a counter");
        assertThat(status).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"WIDEN_BOUNDS,RANGES", "SKIP_INVALIDATION,KEYS"})
    @Tag("long")
    void aDeviceThatLiesIsFoundOut(String lie, String attack) {
        int status = attack(SECONDS, SEED, "--any-speed", "--planted", lie, "--only", attack);
        assertThat(said.toString(StandardCharsets.UTF_8)).doesNotContain("accesses outside a lease 0")
                .endsWith("THE NODE DID NOT HOLD\n");
        assertThat(status).isEqualTo(1);
    }
}
