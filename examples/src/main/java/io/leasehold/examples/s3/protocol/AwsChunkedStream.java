package io.leasehold.examples.s3.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Ascii;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Decodes a body in the coding `aws-chunked`. It buffers no chunk, so its bytes are authentic only once it has reported their end.
public final class AwsChunkedStream extends InputStream {
    private static final Pattern CHUNK = Pattern.compile("(\\p{XDigit}{1,15})(?:;chunk-signature=(\\p{XDigit}{64}))?");
    private static final int LINE_BYTES_MAX = 256;
    private static final int TRAILER_LINES_MAX = 8;

    private final InputStream in;
    private final @Nullable Signature signature;
    private final boolean hasTrailer;
    private final Map<String, String> trailer = new TreeMap<>();
    private Hasher chunk = Hashing.sha256().newHasher();
    private String claimed = "";
    private long leftBytes;
    private boolean hasEnded;

    /// Decodes `in`, and verifies its chunks if there is a `signature`.
    public AwsChunkedStream(InputStream in, @Nullable Signature signature, boolean hasTrailer) {
        this.in = in;
        this.signature = signature;
        this.hasTrailer = hasTrailer;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (leftBytes == 0 && !hasEnded) {
            beginChunk();
        }
        if (hasEnded) {
            return -1;
        }
        int count = in.read(into, offset, (int) Math.min(length, leftBytes));
        if (count < 0) {
            throw malformed("it ends within a chunk");
        }
        if (signature != null) {
            chunk.putBytes(into, offset, count);
        }
        leftBytes -= count;
        if (leftBytes == 0) {
            verifyChunk();
            if (!"".equals(line())) {
                throw malformed("a chunk is longer than it says");
            }
        }
        return count;
    }

    /// The value of a trailing header, once the stream has ended.
    @Nullable String trailer(String name) {
        return trailer.get(name);
    }

    private void beginChunk() throws IOException {
        Matcher header = CHUNK.matcher(String.valueOf(line()));
        if (!header.matches()) {
            throw malformed("a chunk does not begin with its length");
        }
        leftBytes = Long.parseLong(header.group(1), 16);
        claimed = String.valueOf(header.group(2));
        if (leftBytes == 0) {
            verifyChunk();
            readTrailer();
            hasEnded = true;
        }
    }

    private void verifyChunk() {
        if (signature != null) {
            signature.verifyChunk(chunk.hash(), claimed);
            chunk = Hashing.sha256().newHasher();
        }
    }

    /// Clients differ in the empty lines that they send around the trailer.
    private void readTrailer() throws IOException {
        int lines = 0;
        for (String line = line(); line != null; line = line()) {
            int colon = line.indexOf(':');
            if (++lines > TRAILER_LINES_MAX || (!line.isEmpty() && (colon < 0 || !hasTrailer))) {
                throw malformed("something other than a trailer follows the last chunk");
            }
            if (!line.isEmpty()) {
                trailer.put(Ascii.toLowerCase(line.substring(0, colon)), line.substring(colon + 1).strip());
            }
        }
        if (signature != null && hasTrailer) {
            String trailerSignature = String.valueOf(trailer.remove("x-amz-trailer-signature"));
            Hasher canonical = Hashing.sha256().newHasher();
            trailer.forEach((name, value) -> canonical.putString(name + ":" + value + "\n", ISO_8859_1));
            signature.verifyTrailer(canonical.hash(), trailerSignature);
        }
    }

    /// The next line, or `null` at the end of the body.
    private @Nullable String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            if (next < 0 && line.isEmpty()) {
                return null;
            }
            if (next < 0 || line.length() == LINE_BYTES_MAX) {
                throw malformed("a line does not end");
            }
            line.append((char) next);
        }
        return line.toString().stripTrailing();
    }

    private static S3Exception malformed(String why) {
        return ErrorCode.INCOMPLETE_BODY.because("The body is not aws-chunked: " + why + ".");
    }
}
