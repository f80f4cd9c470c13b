package io.leasehold.examples.s3.protocol;

import com.google.common.collect.ImmutableMap;
import java.math.BigInteger;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A range of an object's bytes.
///
/// @param first the offset of its first byte
/// @param length the number of its bytes
public record ByteRange(long first, long length) {
    private static final Pattern RANGE = Pattern.compile("bytes=(\\d{0,32})-(\\d{0,32})");

    /// Reads a `Range` header for an object of `size` bytes. Like S3, it ignores a malformed header and one with several ranges.
    ///
    /// @throws S3Exception if the range has no byte of the object
    public static Optional<ByteRange> parse(String header, long size) {
        Matcher range = RANGE.matcher(header);
        if (!range.matches() || (range.group(1).isEmpty() && range.group(2).isEmpty())) {
            return Optional.empty();
        }
        boolean isSuffix = range.group(1).isEmpty();
        long first = isSuffix ? Math.max(0, size - number(range.group(2))) : number(range.group(1));
        long last = isSuffix || range.group(2).isEmpty() ? Long.MAX_VALUE : number(range.group(2));
        if (last < first) {
            return Optional.empty();
        }
        if (first >= size) {
            // Amazon's C client recognises an empty object by this element.
            throw new S3Exception(ErrorCode.INVALID_RANGE, "The range lies outside the object's " + size + " bytes.",
                    ImmutableMap.of("ActualObjectSize", String.valueOf(size)));
        }
        return Optional.of(new ByteRange(first, Math.min(last, size - 1) - first + 1));
    }

    /// Reads the range of a copy, which must name its first and its last byte, both within the object.
    public static ByteRange parseExact(String header, long size) {
        Matcher range = RANGE.matcher(header);
        if (!range.matches() || range.group(1).isEmpty() || range.group(2).isEmpty() || number(range.group(1)) > number(range.group(2))
                || number(range.group(2)) >= size) {
            throw ErrorCode.INVALID_ARGUMENT.because("The range must be bytes=first-last, within the source's " + size + " bytes.");
        }
        return parse(header, size).orElseThrow();
    }

    /// The value of `Content-Range`.
    public String contentRange(long size) {
        return "bytes " + first + "-" + (first + length - 1) + "/" + size;
    }

    private static long number(String digits) {
        return new BigInteger(digits).min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
    }
}
