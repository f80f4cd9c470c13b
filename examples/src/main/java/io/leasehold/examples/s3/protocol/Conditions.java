package io.leasehold.examples.s3.protocol;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// Evaluates the conditional headers of a request, in the order that HTTP prescribes.
public final class Conditions {
    /// `RFC_1123_DATE_TIME` writes a day with one digit, which HTTP forbids.
    private static final DateTimeFormatter DATE =
            DateTimeFormatter.ofPattern("EEE, dd MMM uuuu HH:mm:ss 'GMT'", Locale.US).withZone(ZoneOffset.UTC);

    private Conditions() {
    }

    /// Whether the client lacks this version of an object. `prefix` precedes the headers' names, as for the source of a copy.
    ///
    /// @throws S3Exception if the client asks for another version
    public static boolean isModified(Request request, String prefix, String etag, long modifiedMillis) {
        long modified = modifiedMillis / 1000;
        String match = request.header(prefix + "if-match");
        if (match != null ? !matches(match, etag) : modified > seconds(request.header(prefix + "if-unmodified-since")).orElse(modified)) {
            throw failed();
        }
        String noneMatch = request.header(prefix + "if-none-match");
        return noneMatch != null ? !matches(noneMatch.replace("W/", ""), etag)
                : modified > seconds(request.header(prefix + "if-modified-since")).orElse(-1);
    }

    /// Refuses a write whose conditions the key's current entity tag does not meet; that is `null` if there is no object.
    public static void checkWrite(Request request, @Nullable String etag) {
        String match = request.header("if-match");
        String noneMatch = request.header("if-none-match");
        if (match != null && etag == null) {
            throw ErrorCode.NO_SUCH_KEY.because("The key does not exist.");
        }
        if (etag != null && ((match != null && !matches(match, etag)) || (noneMatch != null && matches(noneMatch, etag)))) {
            throw failed();
        }
    }

    /// Whether `Range` counts. Only an entity tag satisfies `If-Range`, since a key can change twice within a second.
    public static boolean allowsRange(Request request, String etag) {
        String condition = request.header("if-range");
        return condition == null || condition.equals(quote(etag));
    }

    /// The error for a condition that does not hold.
    public static S3Exception failed() {
        return ErrorCode.PRECONDITION_FAILED.because("A condition of the request does not hold.");
    }

    /// A time as a header has it.
    public static String date(long epochMillis) {
        return DATE.format(Instant.ofEpochMilli(epochMillis));
    }

    /// An entity tag as headers and documents have it.
    public static String quote(String etag) {
        return '"' + etag + '"';
    }

    /// An entity tag without the quotes that clients may leave out.
    public static String unquote(String etag) {
        return CharMatcher.is('"').trimFrom(etag.strip());
    }

    private static boolean matches(String list, String etag) {
        return list.equals("*") || Splitter.on(',').splitToStream(list).map(Conditions::unquote).anyMatch(etag::equals);
    }

    /// HTTP has a server ignore a date that it cannot parse.
    private static OptionalLong seconds(@Nullable String date) {
        try {
            return date == null ? OptionalLong.empty()
                    : OptionalLong.of(DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from).getEpochSecond());
        } catch (DateTimeParseException _) {
            return OptionalLong.empty();
        }
    }
}
