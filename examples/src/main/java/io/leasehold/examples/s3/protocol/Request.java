package io.leasehold.examples.s3.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The line and the headers of a request.
///
/// @param method such as `GET`
/// @param path the decoded path
/// @param query the decoded parameters; one without a value has the empty string
/// @param headers by their names in lower case; a value has one character for each byte, and repeated ones are joined by commas
public record Request(String method, String path, Map<String, String> query, Map<String, String> headers) {
    private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");

    /// Decodes a request as the HTTP server has read it.
    public static Request parse(String method, String rawPath, @Nullable String rawQuery, Map<String, List<String>> rawHeaders) {
        Map<String, String> query = new HashMap<>();
        for (String pair : Splitter.on('&').omitEmptyStrings().split(rawQuery == null ? "" : rawQuery.replace('+', ' '))) {
            List<String> sides = Splitter.on('=').limit(2).splitToList(pair);
            String name = UriText.decode(sides.getFirst());
            if (query.put(name, sides.size() == 1 ? "" : UriText.decode(sides.getLast())) != null) {
                throw ErrorCode.INVALID_ARGUMENT.because("The parameter '" + name + "' is repeated.");
            }
        }
        Map<String, String> headers = new HashMap<>();
        rawHeaders.forEach((name, values) -> headers.put(Ascii.toLowerCase(name), String.join(",", values)));
        return new Request(method, UriText.decode(rawPath), Map.copyOf(query), Map.copyOf(headers));
    }

    /// This request with its `x-amz-` parameters as headers, which is how a presigned URL carries metadata.
    public Request withParametersAsHeaders() {
        Map<String, String> rest = new HashMap<>();
        Map<String, String> all = new HashMap<>(headers);
        query.forEach((name, value) -> {
            String lower = Ascii.toLowerCase(name);
            if (!lower.startsWith("x-amz-")) {
                rest.put(name, value);
            } else if (!Digests.isOfNoBytes(lower, value)) {
                // Some SDKs presign with the checksum of an empty body, since they cannot know the real one.
                all.putIfAbsent(lower, asHeaderValue(value));
            }
        });
        return new Request(method, path, Map.copyOf(rest), Map.copyOf(all));
    }

    /// The bucket and the key that the path names.
    public ObjectName name() {
        return ObjectName.ofPath(path);
    }

    /// The header with this name in lower case, if there is one.
    public @Nullable String header(String name) {
        return headers.get(name);
    }

    /// The parameter, or the empty string.
    public String parameter(String name) {
        return query.getOrDefault(name, "");
    }

    /// The parameter as a number that is not negative, or `otherwise` if it is missing.
    public long number(String name, long otherwise) {
        String text = query.get(name);
        return text == null ? otherwise : parseNumber(name, text);
    }

    /// Parses a number that is not negative; `what` names it in the error.
    public static long parseNumber(String what, String text) {
        if (!NUMBER.matcher(text).matches()) {
            throw ErrorCode.INVALID_ARGUMENT.because(what + " must be a number of 1 to 18 digits.");
        }
        return Long.parseLong(text);
    }

    /// Encodes text for a header. The HTTP server would send only the low byte of each character, which makes U+010A a line feed.
    public static String asHeaderValue(String text) {
        return requireHeaderValue(new String(text.getBytes(UTF_8), ISO_8859_1));
    }

    /// Returns `value` if a response can carry it in a header.
    public static String requireHeaderValue(String value) {
        if (CharMatcher.inRange('\0', '\u001f').or(CharMatcher.is('\u007f')).matchesAnyOf(value)) {
            throw ErrorCode.INVALID_ARGUMENT.because("The value of a header cannot contain control characters.");
        }
        return value;
    }
}
