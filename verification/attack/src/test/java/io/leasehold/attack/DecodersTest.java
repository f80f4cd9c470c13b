package io.leasehold.attack;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testsupport.Tier;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/// What others have written may be anything: decoders refuse it as they say, and read what is right.
@Timeout(900)
@Tag("system")
final class DecodersTest {
    static List<Decoder> decoders() {
        return Decoders.all();
    }

    /// Each seed, and all that differs from it in one byte or ends before it.
    @ParameterizedTest
    @MethodSource("decoders")
    void whatIsNearlyRightBreaksNoPromise(Decoder decoder) throws Exception {
        for (byte[] seed : decoder.seeds()) {
            decoder.reads().read(seed.clone());
            for (int i = 0; i < seed.length; i += Tier.of(1 + seed.length / 32, 1)) {
                decoder.reads().read(Arrays.copyOf(seed, i));
                for (byte value : new byte[] {0, 1, -1, 127, -128, (byte) (seed[i] + 1), (byte) (seed[i] ^ 0x20)}) {
                    byte[] other = seed.clone();
                    other[i] = value;
                    decoder.reads().read(other);
                }
            }
        }
    }

    @Test
    @Tag("long")
    void theFuzzerFindsNothingInAShortRun() {
        var out = new ByteArrayOutputStream();
        FuzzMain fuzz = new FuzzMain(new PrintStream(out, true, StandardCharsets.UTF_8), Tier.of(2_000, FuzzMain.UNLIMITED));
        // A quick run ends after its inputs, a long one after its seconds.
        int status = new CommandLine(fuzz).execute("--seconds=" + Tier.of(600, 8), "--seed=" + Tier.of((int) Tier.QUICK_SEED, 0));
        assertThat(out.toString(StandardCharsets.UTF_8)).endsWith(", 0 broken promises\n");
        assertThat(status).isZero();
    }
}
