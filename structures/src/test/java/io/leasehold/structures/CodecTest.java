package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.foreign.MemorySegment;
import java.util.HexFormat;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The encodings of UUIDs, booleans and doubles.
final class CodecTest {
    private static final Codec<Boolean> BOOLEAN = Codec.of("boolean", (value, out) -> out.putBoolean(value), CodecInput::getBoolean);
    private static final Codec<Double> DOUBLE = Codec.of("double", (value, out) -> out.putDouble(value), CodecInput::getDouble);

    @Test
    void aUuidIsTwoLittleEndianWords() {
        assertEncoding(Codec.UUID_16, UUID.fromString("00112233-4455-6677-8899-aabbccddeeff"), "7766554433221100ffeeddccbbaa9988");
    }

    @Test
    void aBooleanIsOneByte_andOnlyZeroIsFalse() {
        assertEncoding(BOOLEAN, false, "00");
        assertEncoding(BOOLEAN, true, "01");
        assertThat(decode(BOOLEAN, "80")).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"1.5, 000000000000f83f", "-0.0, 0000000000000080", "4.9e-324, 0100000000000000", "-Infinity, 000000000000f0ff"})
    void aDoubleIsItsLittleEndianBits(double value, String hex) {
        assertEncoding(DOUBLE, value, hex);
    }

    @Test
    void aNanKeepsItsPayload() {
        assertEncoding(DOUBLE, decode(DOUBLE, "2a0000000000f87f"), "2a0000000000f87f");
    }

    @Test
    void truncatedInputIsRefused() {
        assertThatThrownBy(() -> decode(BOOLEAN, "")).isInstanceOf(IndexOutOfBoundsException.class);
        assertThatThrownBy(() -> decode(DOUBLE, "00".repeat(7))).isInstanceOf(IndexOutOfBoundsException.class);
        assertThatThrownBy(() -> decode(Codec.UUID_16, "00".repeat(15))).isInstanceOf(IndexOutOfBoundsException.class);
    }

    private static <T> void assertEncoding(Codec<T> codec, T value, String hex) {
        byte[] bytes = new byte[codec.encodedBytes(value)];
        codec.encode(value, MemorySegment.ofArray(bytes));
        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo(hex);
        assertThat(decode(codec, hex)).isEqualTo(value);
    }

    private static <T> T decode(Codec<T> codec, String hex) {
        return codec.decode(MemorySegment.ofArray(HexFormat.of().parseHex(hex)));
    }
}
