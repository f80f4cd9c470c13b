package io.leasehold.rdma.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ByteSizeTest {
    @ParameterizedTest
    @CsvSource({"0, 0", "100, 100", "100B, 100", "4k, 4096", "2GB, 2147483648", "2GiB, 2147483648", "2 Gi, 2147483648",
        "1.5g, 1610612736", ".5M, 524288", "1t, 1099511627776", "9223372036854775807, 9223372036854775807"})
    void unitsArePowersOf1024(String text, long bytes) {
        assertThat(ByteSize.parse(text, Long.MAX_VALUE)).isEqualTo(bytes);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "g", "-1g", "1,5g", "1e9", "2gg", "1.5", "8388608t", "9223372036854775808"})
    void refusesWhatIsAmbiguousOrTooLarge(String text) {
        assertThatThrownBy(() -> ByteSize.parse(text, Long.MAX_VALUE)).isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(text + " is no ");
    }

    @Test
    void aBareNumberHasTheUnitOfItsOption() {
        assertThat(ByteSize.parseMebibytes("--memory", "64", 1 << 20, 1, 2048)).isEqualTo(64);
        assertThat(ByteSize.parseMebibytes("--memory", "1.5g", 1 << 20, 1, 2048)).isEqualTo(1536);
        assertThat(ByteSize.parseMebibytes("--memory", "2097152", 1, 1, 2048)).isEqualTo(2);
    }

    @Test
    void suggestsTheNearestValidSize() {
        assertThatThrownBy(() -> ByteSize.parseMebibytes("--memory", "1.2g", 1, 1, 2048))
                .hasMessage("--memory 1.2g is no multiple of 1 MiB between 1 MiB and 2 GiB; the nearest is 1229m");
    }
}
