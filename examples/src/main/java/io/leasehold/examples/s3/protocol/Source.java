package io.leasehold.examples.s3.protocol;

import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// The bytes of one object or part on their way into the store. They are read once, and count only after [#finish]. Not thread-safe.
public final class Source {
    /// The most that one request may store, as in S3.
    public static final long BYTES_MAX = 5L << 30;

    private final InputStream in;
    private final long sizeBytes;
    private final byte @Nullable [] expectedMd5;
    private final Runnable verification;
    private final MessageDigest md5 = Digests.of("md5");

    /// The next `sizeBytes` of `in`, which must end there.
    public Source(InputStream in, long sizeBytes) {
        this(in, sizeBytes, null, () -> { });
    }

    Source(InputStream in, long sizeBytes, byte @Nullable [] expectedMd5, Runnable verification) {
        if (sizeBytes > BYTES_MAX) {
            throw ErrorCode.ENTITY_TOO_LARGE.because("A request stores at most 5 GiB; upload a larger object in parts.");
        }
        this.in = in;
        this.sizeBytes = sizeBytes;
        this.expectedMd5 = expectedMd5;
        this.verification = verification;
    }

    /// How many bytes there are.
    public long sizeBytes() {
        return sizeBytes;
    }

    /// Fills `buffer`, and runs `progress` whenever bytes have arrived.
    public void read(byte[] buffer, Runnable progress) throws IOException {
        int filled = 0;
        while (filled < buffer.length) {
            int count = in.read(buffer, filled, buffer.length - filled);
            if (count < 0) {
                throw ErrorCode.INCOMPLETE_BODY.because("The body is shorter than its stated " + sizeBytes + " bytes.");
            }
            filled += count;
            progress.run();
        }
        md5.update(buffer);
    }

    /// Verifies all that was read, and returns its entity tag.
    public String finish() throws IOException {
        if (in.read() >= 0) {
            throw ErrorCode.INCOMPLETE_BODY.because("The body is longer than its stated " + sizeBytes + " bytes.");
        }
        verification.run();
        byte[] digest = md5.digest();
        if (expectedMd5 != null && !MessageDigest.isEqual(digest, expectedMd5)) {
            throw ErrorCode.BAD_DIGEST.because("The body does not match its Content-MD5.");
        }
        return HexFormat.of().formatHex(digest);
    }
}
