package io.leasehold.rdma.text;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;

/// The bytes of a text file of limited size, and the encoding that they reveal. Immutable.
public final class TextFile {
    private static final String BYTE_ORDER_MARK = "\uFEFF";
    /// The mark of UTF-32LE begins with that of UTF-16LE, so it has to be tried first.
    private static final List<Charset> UNICODE = List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_32LE, StandardCharsets.UTF_32BE,
            StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE);
    private static final int SAMPLE_BYTES = 4096;

    private final Path path;
    private final byte[] bytes;

    private TextFile(Path path, byte[] bytes) {
        this.path = path;
        this.bytes = bytes;
    }

    /// Reads a file once, and stops at the limit even if it is a pipe that never ends.
    ///
    /// @param limitMebibytes 0 to 2047
    /// @throws IllegalArgumentException if the file is larger than the limit
    public static TextFile read(Path path, int limitMebibytes) throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            byte[] bytes = in.readNBytes(Math.multiplyExact(limitMebibytes, 1 << 20));
            if (in.read() >= 0) {
                throw new IllegalArgumentException(path + " is larger than " + limitMebibytes + " MiB; is it the right file?");
            }
            return new TextFile(path, bytes);
        }
    }

    /// The encoding of the byte order mark. Without one, it is UTF-16 if most pairs of bytes have a zero on the same side, and
    /// otherwise UTF-8.
    public Charset detectEncoding() {
        return markedEncoding().orElseGet(() -> mostlyZeroAt(1) ? StandardCharsets.UTF_16LE
                : mostlyZeroAt(0) ? StandardCharsets.UTF_16BE : StandardCharsets.UTF_8);
    }

    /// The encoding of the byte order mark, if the file begins with one.
    public Optional<Charset> markedEncoding() {
        return UNICODE.stream().filter(encoding -> {
            byte[] mark = BYTE_ORDER_MARK.getBytes(encoding);
            return bytes.length >= mark.length && Arrays.equals(bytes, 0, mark.length, mark, 0, mark.length);
        }).findFirst();
    }

    private boolean mostlyZeroAt(int side) {
        int pairs = Math.min(bytes.length, SAMPLE_BYTES) / 2;
        return IntStream.range(0, pairs).filter(pair -> bytes[2 * pair + side] == 0).count() > pairs / 2;
    }

    /// The text without its byte order mark.
    ///
    /// @throws IllegalArgumentException if some bytes are not valid in `encoding`; the message names the file and the line
    public String decode(Charset encoding) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        try {
            return withoutMark(encoding.newDecoder().decode(in).toString());
        } catch (CharacterCodingException e) {
            long line = (new String(bytes, 0, in.position(), encoding) + '?').lines().count();
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "%s, line %d: byte 0x%02X is not valid %s", path, line, in.get(), encoding), e);
        }
    }

    /// The text in the detected encoding, with U+FFFD in place of invalid bytes.
    String decodeLeniently() {
        return withoutMark(new String(bytes, detectEncoding()));
    }

    private static String withoutMark(String text) {
        return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
    }
}
