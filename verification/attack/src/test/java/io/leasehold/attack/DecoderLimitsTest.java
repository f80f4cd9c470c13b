package io.leasehold.attack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.PolicyFile;
import io.leasehold.rdma.Tls;
import io.leasehold.structures.Codec;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The limits of size and nesting, which the fuzzer's inputs are too short to reach.
@Timeout(120)
@Tag("system")
final class DecoderLimitsTest {
    private static final int FILE_BYTES_MAX = 1 << 20;

    /// A regular expression could overflow the stack on these.
    @ParameterizedTest
    @ValueSource(strings = {"\"\"a", "a ", "-----BEGIN CERTIFICATE-----"})
    void theLongestLineBreaksNoPromise(String part) throws Exception {
        for (String name : new String[] {"policy file", "tokens file", "settings file", "PEM certificates"}) {
            Decoders.all().stream().filter(decoder -> decoder.name().equals(name)).findAny().orElseThrow().reads()
                    .read(RendezvousDecoders.text(part.repeat(FILE_BYTES_MAX / part.length())));
        }
    }

    @Test
    void aLongerFileIsRefused(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("long"), "#".repeat(FILE_BYTES_MAX));
        assertThat(PolicyFile.read(file)).isNotNull();
        Files.writeString(file, "#".repeat(FILE_BYTES_MAX + 1));
        assertThatThrownBy(() -> PolicyFile.read(file)).hasMessageContaining("1 MiB");
        assertThatThrownBy(() -> Tls.builder().acceptTokens(file)).hasMessageContaining("1 MiB");
        assertThatThrownBy(() -> Tls.builder().trust(file)).hasMessageContaining("1 MiB");
    }

    @ParameterizedTest
    @ValueSource(ints = {65, 1_000_000})
    void recordsThatNestTooDeepAreRefused(int depth) {
        byte[] links = new byte[depth];
        Arrays.fill(links, 0, depth - 1, (byte) 1);
        assertThatIllegalArgumentException().isThrownBy(() -> Codec.ofRecord(CodecDecoders.Link.class).decode(MemorySegment.ofArray(links)))
                .withMessageContaining("deeper than 64");
    }
}
