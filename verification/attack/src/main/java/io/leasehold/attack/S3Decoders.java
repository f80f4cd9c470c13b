package io.leasehold.attack;

import static io.leasehold.attack.Decoder.promise;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.Splitter;
import io.leasehold.examples.s3.protocol.AwsChunkedStream;
import io.leasehold.examples.s3.protocol.ByteRange;
import io.leasehold.examples.s3.protocol.Conditions;
import io.leasehold.examples.s3.protocol.Metadata;
import io.leasehold.examples.s3.protocol.Request;
import io.leasehold.examples.s3.protocol.S3Exception;
import io.leasehold.examples.s3.protocol.SignatureV4;
import io.leasehold.examples.s3.protocol.XmlDocument;
import java.io.ByteArrayInputStream;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// What the S3 server reads of its clients.
public final class S3Decoders {
    private static final SignatureV4 SIGNATURES = new SignatureV4("K", "secret", InstantSource.fixed(Instant.EPOCH));
    private static final int OBJECT_BYTES = 100;

    private S3Decoders() {
    }

    /// All of them.
    public static List<Decoder> all() {
        return List.of(
                decoder("S3's requests", S3Decoders::request,
                        "/b/%C3%A9\nresponse-expires=a+b\nrange:bytes=1-20\nif-none-match:\"e\"\nx-amz-meta-a:b\nx-amz-content-sha256:0"
                                + "\nx-amz-date:19700101T000000Z\nauthorization:AWS4-HMAC-SHA256 Credential=K/19700101/r/s3/aws4_request,"
                                + "SignedHeaders=x-amz-date;x-amz-meta-a,Signature=0",
                        "/b\nX-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=K/19700101/r/s3/aws4_request&X-Amz-Date=19700101T000000Z"
                                + "&X-Amz-SignedHeaders=host&X-Amz-Signature=0\nif-modified-since:Thu, 01 Jan 1970 00:00:00 GMT"),
                decoder("S3's chunked bodies", bytes -> promise(
                        new AwsChunkedStream(new ByteArrayInputStream(bytes), null, true).readAllBytes().length < bytes.length, "a length"),
                        "3\r\nabc\r\n0\r\nx-amz-checksum-crc32:NSRBwg==\r\n\r\n"),
                decoder("S3's documents", bytes -> promise(XmlDocument.parse(bytes, "Delete", "Object", 2).rows().size() <= 2, "rows"),
                        "<?xml version='1.0' encoding='UTF-8'?><Delete><Quiet>true</Quiet><Object><Key>&amp;</Key></Object></Delete>"));
    }

    private static Decoder decoder(String name, Decoder.Reading reading, String... seeds) {
        return new Decoder(name, bytes -> {
            try {
                reading.read(bytes);
            } catch (S3Exception e) {
                promise(e.code().status() / 100 == 4, "a refusal blames the client");
            }
        }, Stream.of(seeds).map(seed -> seed.getBytes(ISO_8859_1)).toList());
    }

    /// The lines are a path, a query, and headers.
    private static void request(byte[] bytes) {
        List<String> lines = Splitter.on('\n').splitToList(new String(bytes, ISO_8859_1) + "\n");
        Map<String, List<String>> headers = new HashMap<>();
        lines.stream().skip(2).map(Splitter.on(':').limit(2)::splitToList)
                .forEach(pair -> headers.put(pair.getFirst(), List.of(pair.getLast())));
        Request request = Request.parse("GET", lines.get(0), lines.get(1), headers);
        promise(request.name().bucket().indexOf('/') < 0, "a bucket");
        Metadata.forResponse(Metadata.of(request.withParametersAsHeaders()), request).forEach((name, value) ->
                promise((name + value).chars().allMatch(c -> c >= ' ' && c <= 0xFF), "a header stays on its line"));
        ByteRange.parse(request.headers().getOrDefault("range", ""), OBJECT_BYTES).ifPresent(range ->
                promise(range.first() >= 0 && range.length() > 0 && range.first() + range.length() <= OBJECT_BYTES, "a range"));
        Conditions.isModified(request, "", "e", 0);
        SIGNATURES.verify(request);
        promise(false, "no request is authentic without the secret");
    }
}
