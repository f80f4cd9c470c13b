package io.leasehold.examples.s3.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Authenticates requests by AWS Signature Version 4, in the `Authorization` header or in a presigned URL, for any region. Thread-safe.
public final class SignatureV4 {
    static final String ALGORITHM = "AWS4-HMAC-SHA256";
    static final String UNSIGNED_PAYLOAD = "UNSIGNED-PAYLOAD";

    private static final String PAYLOAD_HEADER = "x-amz-content-sha256";
    private static final Duration SKEW_MAX = Duration.ofMinutes(15);
    private static final Duration EXPIRY_MAX = Duration.ofDays(7);
    private static final Pattern FIELD = Pattern.compile("[ ,](Credential|SignedHeaders|Signature)=([^ ,]+)");
    private static final Pattern CREDENTIAL = Pattern.compile("(.+)/(\\d{8}/[^/]*/s3/aws4_request)");
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final String accessKeyId;
    private final String secretKey;
    private final InstantSource clock;

    /// What a request says of its signature.
    ///
    /// @param malformed the error for a field that cannot be right
    private record Claim(String credential, String signedHeaders, String signature, String time, String payloadHash, ErrorCode malformed) {
    }

    /// Accepts requests that are signed with this pair of keys.
    public SignatureV4(String accessKeyId, String secretKey, InstantSource clock) {
        this.accessKeyId = accessKeyId;
        this.secretKey = secretKey;
        this.clock = clock;
    }

    /// Verifies the line and the headers of a request, and returns the signature with which [Payload] verifies the body.
    ///
    /// @throws S3Exception if the request is not authentic or not current
    public Signature verify(Request request) {
        boolean isPresigned = request.query().containsKey("X-Amz-Algorithm");
        Claim claim = isPresigned ? fromQuery(request) : fromHeader(request);
        Instant signed = parseTime(claim.time());
        Matcher credential = CREDENTIAL.matcher(claim.credential());
        if (!credential.matches() || !credential.group(2).regionMatches(0, claim.time(), 0, 8)) {
            throw claim.malformed().because("The credential must be KEY/DATE/REGION/s3/aws4_request, with the date of the request.");
        }
        if (!credential.group(1).equals(accessKeyId)) {
            throw ErrorCode.INVALID_ACCESS_KEY_ID.because("The server does not know this access key.");
        }
        String scope = credential.group(2);
        byte[] key = ("AWS4" + secretKey).getBytes(UTF_8);
        for (String step : Splitter.on('/').split(scope)) {
            key = Hashing.hmacSha256(key).hashString(step, UTF_8).asBytes();
        }
        Signature signature = new Signature(Hashing.hmacSha256(key), claim.time(), scope, claim.payloadHash());
        signature.verifyRequest(Hashing.sha256().hashString(canonical(request, claim), ISO_8859_1), claim.signature());
        requireCurrent(request, signed, isPresigned);
        return signature;
    }

    private static Claim fromHeader(Request request) {
        String header = request.header("authorization");
        if (header == null && !request.query().containsKey("AWSAccessKeyId")) {
            throw ErrorCode.ACCESS_DENIED.because("The request is not signed.");
        }
        if (header == null || !header.startsWith(ALGORITHM + " ")) {
            // s3cmd returns to version 4 only for exactly this text.
            throw ErrorCode.INVALID_REQUEST.because(
                    "The authorization mechanism you have provided is not supported. Please use " + ALGORITHM + ".");
        }
        Map<String, String> fields =
                FIELD.matcher(header).results().collect(Collectors.toMap(field -> field.group(1), field -> field.group(2), (_, _) -> ""));
        ErrorCode malformed = ErrorCode.AUTHORIZATION_HEADER_MALFORMED;
        return new Claim(required(fields, "Credential", malformed), required(fields, "SignedHeaders", malformed),
                required(fields, "Signature", malformed), required(request.headers(), "x-amz-date", ErrorCode.ACCESS_DENIED),
                required(request.headers(), PAYLOAD_HEADER, ErrorCode.INVALID_REQUEST), malformed);
    }

    private static Claim fromQuery(Request request) {
        ErrorCode malformed = ErrorCode.AUTHORIZATION_QUERY_PARAMETERS_ERROR;
        if (!request.parameter("X-Amz-Algorithm").equals(ALGORITHM) || request.header("authorization") != null) {
            throw malformed.because("A presigned request has the algorithm " + ALGORITHM + ", and no Authorization header.");
        }
        Map<String, String> query = request.query();
        return new Claim(required(query, "X-Amz-Credential", malformed), required(query, "X-Amz-SignedHeaders", malformed),
                required(query, "X-Amz-Signature", malformed), required(query, "X-Amz-Date", malformed),
                query.getOrDefault("X-Amz-Content-Sha256", request.headers().getOrDefault(PAYLOAD_HEADER, UNSIGNED_PAYLOAD)), malformed);
    }

    private static String required(Map<String, String> fields, String name, ErrorCode otherwise) {
        String value = fields.get(name);
        if (value == null || value.isEmpty()) {
            throw otherwise.because("A signed request has exactly one " + name + ".");
        }
        return value;
    }

    private static Instant parseTime(String time) {
        try {
            return TIME.parse(time, Instant::from);
        } catch (DateTimeParseException _) {
            throw ErrorCode.ACCESS_DENIED.because("The date of a signed request has the form 20130524T000000Z.");
        }
    }

    private static String canonical(Request request, Claim claim) {
        List<String> signed = Splitter.on(';').splitToList(claim.signedHeaders());
        // Whoever has a presigned URL could otherwise add a header that turns an upload into a copy of any object.
        for (String name : request.headers().keySet()) {
            if ((name.equals("host") || (name.startsWith("x-amz-") && !name.equals(PAYLOAD_HEADER))) && !signed.contains(name)) {
                throw ErrorCode.ACCESS_DENIED.because("The header " + name + " must be signed.");
            }
        }
        if (signed.stream().distinct().count() < signed.size()) {
            throw claim.malformed().because("A header is signed twice.");
        }
        Map<String, String> query = new TreeMap<>();
        request.query().forEach((name, value) -> query.put(UriText.encode(name), UriText.encode(value)));
        query.remove("X-Amz-Signature");
        String parameters = query.entrySet().stream().map(pair -> pair.getKey() + "=" + pair.getValue()).collect(Collectors.joining("&"));
        String headers = signed.stream()
                .map(name -> name + ":" + CharMatcher.is(' ').trimAndCollapseFrom(request.headers().getOrDefault(name, ""), ' ') + "\n")
                .collect(Collectors.joining());
        return String.join("\n", request.method(), UriText.encodePath(request.path()), parameters, headers, claim.signedHeaders(),
                claim.payloadHash());
    }

    private void requireCurrent(Request request, Instant signed, boolean isPresigned) {
        Duration age = Duration.between(signed, clock.instant());
        if ((isPresigned ? age.negated() : age.abs()).compareTo(SKEW_MAX) > 0) {
            throw ErrorCode.REQUEST_TIME_TOO_SKEWED.because(
                    "The request's time is more than " + SKEW_MAX.toMinutes() + " minutes from the server's, " + clock.instant() + ".");
        }
        if (isPresigned) {
            Duration expiry = Duration.ofSeconds(request.number("X-Amz-Expires", 0));
            if (expiry.isZero() || expiry.compareTo(EXPIRY_MAX) > 0) {
                throw ErrorCode.AUTHORIZATION_QUERY_PARAMETERS_ERROR.because("X-Amz-Expires is from 1 to " + EXPIRY_MAX.toSeconds() + ".");
            }
            if (age.compareTo(expiry) > 0) {
                throw ErrorCode.ACCESS_DENIED.because("The presigned URL has expired.");
            }
        }
    }
}
