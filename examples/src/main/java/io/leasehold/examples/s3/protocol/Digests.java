package io.leasehold.examples.s3.protocol;

import com.google.common.primitives.Longs;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/// The checksums of S3, all as message digests.
public final class Digests {
    private Digests() {
    }

    /// A new digest for an algorithm as `x-amz-checksum-NAME` names it.
    public static MessageDigest of(String name) {
        try {
            return switch (name) {
                case "md5" -> MessageDigest.getInstance("MD5");
                case "sha1" -> MessageDigest.getInstance("SHA-1");
                case "sha256" -> MessageDigest.getInstance("SHA-256");
                case "crc32" -> new CrcDigest(name, new CRC32(), Integer.BYTES);
                case "crc32c" -> new CrcDigest(name, new CRC32C(), Integer.BYTES);
                case "crc64nvme" -> new CrcDigest(name, new Crc64Nvme(), Long.BYTES);
                default -> throw ErrorCode.NOT_IMPLEMENTED.because("The server does not implement the checksum '" + name + "'.");
            };
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JDK lacks " + name, e);
        }
    }

    /// Whether a header states the checksum of an empty body.
    static boolean isOfNoBytes(String header, String value) {
        return Stream.of("sha1", "sha256", "crc32", "crc32c", "crc64nvme").anyMatch(name -> header.equals("x-amz-checksum-" + name)
                && value.equals(Base64.getEncoder().encodeToString(of(name).digest())));
    }

    /// A CRC whose digest is its value in big-endian order.
    private static final class CrcDigest extends MessageDigest {
        private final Checksum crc;
        private final int lengthBytes;

        CrcDigest(String name, Checksum crc, int lengthBytes) {
            super(name);
            this.crc = crc;
            this.lengthBytes = lengthBytes;
        }

        @Override
        protected void engineUpdate(byte input) {
            crc.update(input);
        }

        @Override
        protected void engineUpdate(byte[] input, int offset, int length) {
            crc.update(input, offset, length);
        }

        @Override
        protected byte[] engineDigest() {
            byte[] value = Longs.toByteArray(crc.getValue());
            crc.reset();
            return Arrays.copyOfRange(value, Long.BYTES - lengthBytes, Long.BYTES);
        }

        @Override
        protected void engineReset() {
            crc.reset();
        }
    }

    /// Neither the JDK nor Guava has this CRC.
    private static final class Crc64Nvme implements Checksum {
        private static final long REFLECTED_POLYNOMIAL = 0x9A6C9329AC4BC9B5L;
        private static final long[] TABLE = LongStream.range(0, 256).map(Crc64Nvme::remainder).toArray();

        private long state = -1;

        private static long remainder(long octet) {
            long value = octet;
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                value = (value >>> 1) ^ ((value & 1) * REFLECTED_POLYNOMIAL);
            }
            return value;
        }

        @Override
        public void update(int octet) {
            state = TABLE[((int) state ^ octet) & 0xFF] ^ (state >>> Byte.SIZE);
        }

        @Override
        public void update(byte[] bytes, int offset, int length) {
            for (int i = offset; i < offset + length; i++) {
                update(bytes[i]);
            }
        }

        @Override
        public long getValue() {
            return ~state;
        }

        @Override
        public void reset() {
            state = -1;
        }
    }
}
