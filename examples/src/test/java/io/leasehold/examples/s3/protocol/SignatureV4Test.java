package io.leasehold.examples.s3.protocol;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.common.collect.Maps;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The keys, requests and signatures are the worked examples of Amazon's documentation of Signature Version 4 for S3.
final class SignatureV4Test {
    private static final String KEY = "AKIAIOSFODNN7EXAMPLE";
    private static final String SECRET = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
    private static final Instant SIGNED = Instant.parse("2013-05-24T00:00:00Z");
    private static final String EMPTY = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
    private static final String HOST = "examplebucket.s3.amazonaws.com";
    private static final Request GET = request("GET", "/test.txt", "", "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
            Map.of("range", "bytes=0-9"));
    private static final Request PRESIGNED = Request.parse("GET", "/test.txt", "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" + KEY
            + "%2F20130524%2Fus-east-1%2Fs3%2Faws4_request&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&X-Amz-SignedHeaders=host"
            + "&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404", Map.of("Host", List.of(HOST)));

    @Test
    void acceptsThePublishedRequests() throws IOException {
        at(Duration.ZERO).verify(GET);
        at(Duration.ZERO).verify(PRESIGNED);
        at(Duration.ZERO).verify(
                request("GET", "/", "lifecycle", "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543", Map.of()));
        at(Duration.ZERO).verify(
                request("GET", "/", "prefix=J&max-keys=2", "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7", Map.of()));
        Request put = with(request("PUT", "/test$file.text", "", "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
                Map.of("date", "Fri, 24 May 2013 00:00:00 GMT", "x-amz-storage-class", "REDUCED_REDUNDANCY",
                        "x-amz-content-sha256", "44ce7dd67c959e0d3524ffac1771dfbba87d2b6b4b4e99e42034a8b803f8b072")),
                "content-length", "21");
        assertThat(body(put, "Welcome to Amazon S3.")).isEqualTo("Welcome to Amazon S3.");
        assertRefused(ErrorCode.CONTENT_SHA256_MISMATCH, () -> body(put, "Welcome to Amazon S4."));
    }

    @Test
    void refusesOtherKeysAndChangedRequests() {
        InstantSource clock = InstantSource.fixed(SIGNED);
        for (Request request : List.of(GET, PRESIGNED)) {
            assertRefused(ErrorCode.SIGNATURE_DOES_NOT_MATCH, () -> new SignatureV4(KEY, "other", clock).verify(request));
            assertRefused(ErrorCode.INVALID_ACCESS_KEY_ID, () -> new SignatureV4("other", SECRET, clock).verify(request));
            assertRefused(ErrorCode.ACCESS_DENIED, () -> at(Duration.ZERO).verify(with(request, "x-amz-copy-source", "/a/b")));
            for (Request changed : List.of(with(request, "host", "other"),
                    new Request("PUT", "/test.txt", request.query(), request.headers()),
                    new Request("GET", "/other.txt", request.query(), request.headers()))) {
                assertRefused(ErrorCode.SIGNATURE_DOES_NOT_MATCH, () -> at(Duration.ZERO).verify(changed));
            }
        }
        assertRefused(ErrorCode.ACCESS_DENIED, () -> at(Duration.ZERO).verify(new Request("GET", "/", Map.of(), Map.of())));
        assertRefused(ErrorCode.INVALID_REQUEST, () -> at(Duration.ZERO).verify(with(GET, "authorization", "AWS " + KEY + ":version2")));
    }

    @Test
    void signaturesExpire() {
        at(Duration.ofMinutes(15)).verify(GET);
        at(Duration.ofDays(1)).verify(PRESIGNED);
        assertRefused(ErrorCode.REQUEST_TIME_TOO_SKEWED, () -> at(Duration.ofMinutes(16)).verify(GET));
        assertRefused(ErrorCode.REQUEST_TIME_TOO_SKEWED, () -> at(Duration.ofMinutes(-16)).verify(GET));
        assertRefused(ErrorCode.REQUEST_TIME_TOO_SKEWED, () -> at(Duration.ofMinutes(-16)).verify(PRESIGNED));
        assertRefused(ErrorCode.ACCESS_DENIED, () -> at(Duration.ofDays(1).plusSeconds(1)).verify(PRESIGNED));
    }

    @Test
    void verifiesEachSignedChunk() throws IOException {
        Request put = chunked("4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9", "", "content-length", "66824");
        String body = chunks("ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648",
                "0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497",
                "b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9") + "\r\n";
        assertThat(body(put, body)).isEqualTo("a".repeat(66_560));
        assertRefused(ErrorCode.SIGNATURE_DOES_NOT_MATCH, () -> body(put, body.replace("a\r\n0;", "b\r\n0;")));
        assertRefused(ErrorCode.INCOMPLETE_BODY, () -> body(put, body.substring(0, body.lastIndexOf("0;chunk"))));
    }

    @Test
    void verifiesASignedTrailer() throws IOException {
        Request put = chunked("106e2a8a18243abcf37539882f36619c00e2dfc72633413f02d3b74544bfeb8e", "-TRAILER", "x-amz-trailer",
                "x-amz-checksum-crc32c");
        String body = chunks("b474d8862b1487a5145d686f57f013e54db672cee1c953b3010fb58501ef5aa2",
                "1c1344b170168f8e65b41376b44b20fe354e373826ccbbe2c1d40a8cae51e5c7",
                "2ca2aba2005185cf7159c6277faf83795951dd77a3a99e6e65d5c9f85863f992") + "x-amz-checksum-crc32c:sOO8/Q==\r\n"
                + "x-amz-trailer-signature:d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435\r\n\r\n";
        assertThat(body(put, body)).isEqualTo("a".repeat(66_560));
        assertRefused(ErrorCode.SIGNATURE_DOES_NOT_MATCH, () -> body(put, body.replace("sOO8", "sOO9")));
    }

    /// These are the catalogued check values of the three CRCs.
    @ParameterizedTest
    @CsvSource({"crc32, cbf43926", "crc32c, e3069283", "crc64nvme, ae8b14860a799888"})
    void checksumsHaveTheirCheckValues(String name, String value) {
        assertThat(HexFormat.of().formatHex(Digests.of(name).digest("123456789".getBytes(US_ASCII)))).isEqualTo(value);
    }

    private static Request chunked(String signature, String mode, String name, String value) {
        return request("PUT", "/examplebucket/chunkObject.txt", "", signature, Map.of("host", "s3.amazonaws.com", name, value,
                "content-encoding", "aws-chunked", "x-amz-content-sha256", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" + mode,
                "x-amz-decoded-content-length", "66560", "x-amz-storage-class", "REDUCED_REDUNDANCY"));
    }

    private static String chunks(String first, String second, String last) {
        return "10000;chunk-signature=" + first + "\r\n" + "a".repeat(65_536) + "\r\n400;chunk-signature=" + second + "\r\n"
                + "a".repeat(1024) + "\r\n0;chunk-signature=" + last + "\r\n";
    }

    private static Request request(String method, String path, String query, String signature, Map<String, String> more) {
        Map<String, String> headers = new HashMap<>(Map.of("host", HOST, "x-amz-date", "20130524T000000Z", "x-amz-content-sha256", EMPTY));
        headers.putAll(more);
        headers.put("authorization", "AWS4-HMAC-SHA256 Credential=" + KEY + "/20130524/us-east-1/s3/aws4_request,SignedHeaders="
                + String.join(";", headers.keySet().stream().sorted().toList()) + ",Signature=" + signature);
        return Request.parse(method, path, query, Maps.transformValues(headers, List::of));
    }

    private static Request with(Request request, String name, String value) {
        Map<String, String> headers = new HashMap<>(request.headers());
        headers.put(name, value);
        return new Request(request.method(), request.path(), request.query(), headers);
    }

    private static String body(Request request, String body) throws IOException {
        Payload payload = new Payload(request, at(Duration.ZERO).verify(request), new ByteArrayInputStream(body.getBytes(US_ASCII)));
        return new String(payload.document(true), US_ASCII);
    }

    private static SignatureV4 at(Duration later) {
        return new SignatureV4(KEY, SECRET, InstantSource.fixed(SIGNED.plus(later)));
    }

    private static void assertRefused(ErrorCode code, ThrowingCallable call) {
        assertThatExceptionOfType(S3Exception.class).isThrownBy(call).extracting(S3Exception::code).isEqualTo(code);
    }
}
