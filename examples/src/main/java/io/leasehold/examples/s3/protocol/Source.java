package io.leasehold.examples.s3.protocol;

import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// The bytes of one object or part on their way into the store. They are read once, and count only after [#finish]. Not thread-safe.
public final class Source {
    /// The most that one request may store, as in S3.
    public static final long BYTES_MAX = 5L << 30;
    /// In place of a size: all bytes up to the end of the stream.
    public static final long UNSTATED = -1;

    private final InputStream in;
    private final boolean isSizeStated;
    private final byte @Nullable [] expectedMd5;
    private final Runnable verification;
    private final MessageDigest md5 = Digests.of("md5");
    private long sizeBytes;
    private long readBytes;

    /// The next `sizeBytes` of `in`, which must end there.
    public Source(InputStream in, long sizeBytes) {
        this(in, sizeBytes, null, () -> { });
    }

    Source(InputStream in, long sizeBytes, byte @Nullable [] expectedMd5, Runnable verification) {
        if (sizeBytes > BYTES_MAX) {
            throw tooLarge();
        }
        this.in = in;
        this.isSizeStated = sizeBytes != UNSTATED;
        this.sizeBytes = isSizeStated ? sizeBytes : BYTES_MAX;
        this.expectedMd5 = expectedMd5;
        this.verification = verification;
    }

    /// How many bytes there are. If that was not stated, it is [#BYTES_MAX] until the end has been read.
    public long sizeBytes() {
        return sizeBytes;
    }

    boolean isSizeStated() {
        return isSizeStated;
    }

    /// Fills and returns `buffer`, or a shorter copy at the end of a body of unstated size. It runs `progress` whenever bytes have arrived.
    public byte[] read(byte[] buffer, Runnable progress) throws IOException {
        int filled = 0;
        while (filled < buffer.length) {
            int count = in.read(buffer, filled, buffer.length - filled);
            if (count < 0) {
                if (isSizeStated) {
                    throw ErrorCode.INCOMPLETE_BODY.because("The body is shorter than its stated " + sizeBytes + " bytes.");
                }
                sizeBytes = readBytes;
                break;
            }
            filled += count;
            readBytes += count;
            progress.run();
        }
        md5.update(buffer, 0, filled);
        return filled == buffer.length ? buffer : Arrays.copyOf(buffer, filled);
    }

    /// Verifies all that was read, and returns its entity tag.
    public String finish() throws IOException {
        if (in.read() >= 0) {
            throw isSizeStated ? ErrorCode.INCOMPLETE_BODY.because("The body is longer than its stated " + sizeBytes + " bytes.")
                    : tooLarge();
        }
        verification.run();
        byte[] digest = md5.digest();
        if (expectedMd5 != null && !MessageDigest.isEqual(digest, expectedMd5)) {
            throw ErrorCode.BAD_DIGEST.because("The body does not match its Content-MD5.");
        }
        return HexFormat.of().formatHex(digest);
    }

    private static S3Exception tooLarge() {
        return ErrorCode.ENTITY_TOO_LARGE.because("A request stores at most 5 GiB; upload a larger object in parts.");
    }
}
