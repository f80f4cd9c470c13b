package io.leasehold.examples.s3.protocol;

import com.google.common.base.Splitter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The headers that are stored with an object.
public final class Metadata {
    /// The standard headers among them. A GET can override each by a parameter `response-NAME`.
    public static final List<String> STANDARD =
            List.of("cache-control", "content-disposition", "content-encoding", "content-language", "content-type", "expires");

    private static final String USER_PREFIX = "x-amz-meta-";
    private static final Pattern TOKEN = Pattern.compile("[-!#$%&'*+.^_`|~0-9a-z]+");
    private static final int USER_BYTES_MAX = 2048;
    private static final int BYTES_MAX = 8192;

    private Metadata() {
    }

    /// Picks them from a request that writes an object.
    public static Map<String, String> of(Request request) {
        Map<String, String> stored = new HashMap<>(Map.of("content-type", "binary/octet-stream"));
        int userBytes = 0;
        int bytes = 0;
        for (Map.Entry<String, String> header : request.headers().entrySet()) {
            String name = header.getKey();
            if (name.startsWith(USER_PREFIX) || STANDARD.contains(name)) {
                if (!TOKEN.matcher(name).matches()) {
                    throw ErrorCode.INVALID_ARGUMENT.because("'" + name + "' cannot be the name of a header.");
                }
                stored.put(name, Request.requireHeaderValue(header.getValue()));
                bytes += name.length() + header.getValue().length();
                userBytes += name.startsWith(USER_PREFIX) ? name.length() - USER_PREFIX.length() + header.getValue().length() : 0;
            }
        }
        if (userBytes > USER_BYTES_MAX || bytes > BYTES_MAX) {
            throw ErrorCode.METADATA_TOO_LARGE.because(
                    "Your own metadata has at most " + USER_BYTES_MAX + " bytes, and all stored headers at most " + BYTES_MAX + ".");
        }
        // The coding aws-chunked belongs to the request, not to the object.
        String codings = Splitter.on(',').trimResults().splitToStream(stored.getOrDefault("content-encoding", ""))
                .filter(coding -> !coding.equals("aws-chunked")).collect(Collectors.joining(", "));
        stored.compute("content-encoding", (_, _) -> codings.isEmpty() ? null : codings);
        return stored;
    }

    /// The stored headers with the overrides of a GET.
    public static Map<String, String> forResponse(Map<String, String> stored, Request request) {
        Map<String, String> headers = new HashMap<>(stored);
        for (String name : STANDARD) {
            String override = request.query().get("response-" + name);
            if (override != null) {
                headers.put(name, Request.asHeaderValue(override));
            }
        }
        return headers;
    }
}
