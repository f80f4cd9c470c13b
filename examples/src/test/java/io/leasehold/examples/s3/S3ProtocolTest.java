package io.leasehold.examples.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.leasehold.examples.s3.RawClient.Reply;
import io.leasehold.examples.s3.protocol.SignatureV4;
import io.leasehold.examples.s3.protocol.UriText;
import io.leasehold.examples.s3.store.ObjectStore;
import io.leasehold.lease.NodeOptions;
import io.leasehold.structures.Leasehold;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/// What the server does with requests that the real clients do not send in a round trip.
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class S3ProtocolTest {
    private static final String HELLO_ETAG = "\"5d41402abc4b2a76b9719d911017c592\"";
    private static final String CHUNKED = "transfer-encoding: chunked";

    private final AtomicLong nanos = new AtomicLong();
    private Leasehold nodes;
    private S3Server server;
    private RawClient client;
    private int buckets;
    private String bucket;

    @BeforeAll
    void start() throws IOException {
        nodes = Leasehold.builder().embedded(NodeOptions.ofMemory(128 << 20)).connect();
        server = S3Server.start(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                ObjectStore.open(nodes, "s3", 0, Duration.ofDays(1), InstantSource.system(), UUID::randomUUID),
                new SignatureV4(RawClient.ACCESS_KEY, RawClient.SECRET_KEY, InstantSource.system()), Duration.ofMillis(200), nanos::get,
                UUID::randomUUID);
        client = new RawClient(server.address().getPort());
    }

    @AfterAll
    void end() {
        server.close();
        nodes.close();
    }

    @BeforeEach
    void createBucket() {
        bucket = "/bucket-" + buckets++;
        assertThat(send("PUT ").outcome()).isEqualTo("200");
        assertThat(send("PUT /k", "hello").headers()).containsEntry("etag", HELLO_ETAG);
    }

    @Test
    void bucketsComeAndGo() {
        assertThat(send("PUT ").outcome()).isEqualTo("200");
        assertThat(new RawClient(client.port(), "eu-west-1").send("PUT " + bucket).outcome()).isEqualTo("409 BucketAlreadyOwnedByYou");
        assertThat(send("GET ?location").one("LocationConstraint")).isEmpty();
        assertThat(send("DELETE ").outcome()).isEqualTo("409 BucketNotEmpty");
        assertThat(send("DELETE /k").outcome()).isEqualTo("204");
        assertThat(send("GET /k").outcome()).isEqualTo("404 NoSuchKey");
        assertThat(send("DELETE ").outcome()).isEqualTo("204");
        assertThat(send("HEAD ").outcome()).isEqualTo("404");
        assertThat(send("PUT /k", new byte[4 << 20]).outcome()).isEqualTo("404 NoSuchBucket");
    }

    @Test
    void aNewBucketNeedsANameThatS3Allows() {
        for (String name : List.of("No_Bucket", "ab", "a".repeat(64), "-ab", "ab.", "a..b", "a.-b", "a-.b", "10.0.0.1", "xn--a", "sthree-a",
                "amzn-s3-demo-a", "a-s3alias", "a--ol-s3", "a.mrap", "a--x-s3", "a--table-s3")) {
            assertThat(client.send("PUT /" + name).outcome()).as(name).isEqualTo("400 InvalidBucketName");
        }
        for (String name : List.of("a.b", "a--b", "a".repeat(63), "10.0.1", "10.0.0.1a", "a-xn--b")) {
            assertThat(client.send("PUT /" + name).outcome()).as(name).isEqualTo("200");
        }
    }

    @Test
    void theListOfBucketsPages() {
        List.of("page-a", "page-b", "page-c", "pages").forEach(name -> client.send("PUT /" + name));
        Reply first = client.send("GET /?prefix=page-&max-buckets=2&continuation-token=");
        assertThat(first.all("Name")).containsExactly("page-a", "page-b");
        assertThat(first.one("Prefix")).isEqualTo("page-");
        client.send("DELETE /page-b");
        Reply last = client.send("GET /?prefix=page-&max-buckets=1&continuation-token=" + first.one("ContinuationToken"));
        assertThat(last.all("Name")).containsExactly("page-c");
        assertThat(last.all("ContinuationToken")).isEmpty();
        assertThat(client.send("GET /?bucket-region=us-east-1").all("BucketRegion")).containsOnly("us-east-1");
        assertThat(client.send("GET /?bucket-region=eu-west-1").one("Buckets")).isEmpty();
        for (String query : List.of("max-buckets=0", "max-buckets=10001", "max-buckets=x", "continuation-token=%21")) {
            assertThat(client.send("GET /?" + query).outcome()).as(query).isEqualTo("400 InvalidArgument");
        }
    }

    @Test
    void eachResponseHasItsOwnRequestId() {
        List<Reply> errors = List.of(send("GET /none"), send("GET /%FF"), send("GET ?acl"), send("PUT /k", "", "authorization: none"));
        errors.forEach(error -> assertThat(error.all("RequestId")).containsExactly(error.headers().get("x-amz-request-id")));
        assertThat(List.of(errors.getFirst(), send("HEAD /none"), send("GET /k"), send("DELETE /k")))
                .extracting(reply -> reply.headers().get("x-amz-request-id")).doesNotContainNull().doesNotHaveDuplicates();
    }

    @Test
    void aListingEchoesEmptyPositions() {
        assertThat(send("GET ?list-type=2&continuation-token=&start-after=").text())
                .contains("<ContinuationToken></ContinuationToken>", "<StartAfter></StartAfter>", "<Key>k</Key>");
        assertThat(send("GET ?list-type=2").text()).doesNotContain("ContinuationToken", "StartAfter");
    }

    @Test
    void takesChunkedObjectsPartsAndDocuments() {
        for (String text : List.of("", "hello", "x".repeat(255 << 10), "y".repeat((255 << 10) + 1))) {
            assertThat(send("PUT /k", chunked(text), CHUNKED).outcome()).isEqualTo("200");
            assertThat(send("GET /k").text()).isEqualTo(text);
        }
        String upload = "/k?uploadId=" + send("POST /k?uploads").one("UploadId");
        assertThat(send("PUT " + upload + "&partNumber=1", chunked("hello"), CHUNKED).headers()).containsEntry("etag", HELLO_ETAG);
        send("POST " + upload, chunked("<CompleteMultipartUpload>" + part(1, HELLO_ETAG) + "</CompleteMultipartUpload>"), CHUNKED);
        assertThat(send("GET /k").text()).isEqualTo("hello");
    }

    @Test
    void aBadChunkedBodyChangesNothing() throws IOException {
        assertThat(send("PUT /k", chunked("other"), CHUNKED, "x-amz-checksum-crc32: NhCmhg==").outcome()).isEqualTo("400 BadDigest");
        assertThat(send("POST ?delete", chunked(" ".repeat((2 << 20) + 1)), CHUNKED).outcome()).isEqualTo("400 MaxMessageLengthExceeded");
        try (Socket unframed = client.begin("PUT " + bucket + "/k", -1)) {
            assertThat(Reply.read(unframed.getInputStream()).outcome()).isEqualTo("411 MissingContentLength");
        }
        for (String beginning : List.of("5\r\not", "5\r\nother\r\n")) {
            try (Socket cut = client.begin("PUT " + bucket + "/k", -1, CHUNKED)) {
                cut.getOutputStream().write(beginning.getBytes(UTF_8));
                cut.shutdownOutput();
                assertThat(cut.getInputStream().read()).isEqualTo(-1);
            }
        }
        assertThat(send("GET /k").text()).isEqualTo("hello");
    }

    @Test
    void whatIsNotImplementedChangesNothing() {
        for (String line : List.of("PUT /k?acl", "PUT /k?tagging", "DELETE /k?tagging", "DELETE /k?versionId=1", "PUT /k?partNumber=1",
                "DELETE ?policy", "GET ?versions", "POST /k")) {
            assertThat(send(line, "other").outcome()).as(line).isEqualTo("501 NotImplemented");
        }
        for (String header : List.of("x-amz-server-side-encryption: AES256", "x-amz-acl: public-read", "x-amz-checksum-crc7: AA==")) {
            assertThat(send("PUT /k", "other", header).outcome()).as(header).isEqualTo("501 NotImplemented");
        }
        assertThat(send("GET /k").text()).isEqualTo("hello");
    }

    @Test
    void aBodyThatFailsACheckChangesNothing() throws IOException {
        assertThat(send("PUT /k", "other", "content-md5: XUFAKrxLKna5cZ2REBfFkg==").outcome()).isEqualTo("400 BadDigest");
        assertThat(send("PUT /k", "other", "content-md5: short").outcome()).isEqualTo("400 InvalidDigest");
        assertThat(send("PUT /k", "other", "x-amz-checksum-crc32: NhCmhg==").outcome()).isEqualTo("400 BadDigest");
        assertThat(send("PUT /k?x-amz-checksum-crc32=NhCmhg%3D%3D", "other").outcome()).isEqualTo("400 BadDigest");
        assertThat(send("PUT /k?x-amz-checksum-crc32=AAAAAA%3D%3D", "hello").outcome()).as("an SDK's placeholder").isEqualTo("200");
        assertThat(send("PUT /k", "other", "x-amz-meta-a: " + "a".repeat(2048)).outcome()).isEqualTo("400 MetadataTooLarge");
        assertThat(send("PUT /k", "other", "authorization: none").outcome()).isEqualTo("400 InvalidRequest");
        try (Socket huge = client.begin("PUT " + bucket + "/k", 6L << 30)) {
            assertThat(Reply.read(huge.getInputStream()).outcome()).isEqualTo("400 EntityTooLarge");
            assertThatIOException().as("the server takes no more of the body").isThrownBy(() -> {
                for (int i = 0; i < 64; i++) {
                    huge.getOutputStream().write(new byte[1 << 20]);
                }
            });
        }
        try (Socket cut = client.begin("PUT " + bucket + "/k", 1 << 20)) {
            cut.getOutputStream().write(new byte[600_000]);
            assertThat(send("GET /k").text()).isEqualTo("hello");
            cut.shutdownOutput();
            assertThat(cut.getInputStream().read()).isEqualTo(-1);
        }
        assertThat(send("GET /k").text()).isEqualTo("hello");
    }

    @Test
    void takesAnUnsignedBodyWithATrailer() {
        String[] headers = {"x-amz-content-sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER", "x-amz-trailer: x-amz-checksum-crc32",
            "x-amz-decoded-content-length: 5", "content-encoding: aws-chunked"};
        String body = "3\r\nhel\r\n2\r\nlo\r\n0\r\nx-amz-checksum-crc32:NhCmhg==\r\n\r\n";
        assertThat(send("PUT /t", body, headers).headers()).containsEntry("etag", HELLO_ETAG)
                .containsEntry("x-amz-checksum-crc32", "NhCmhg==");
        assertThat(send("GET /t").headers()).containsEntry("content-length", "5").doesNotContainKey("content-encoding");
        assertThat(send("PUT /t", body.replace("lo", "la"), headers).outcome()).isEqualTo("400 BadDigest");
        assertThat(send("PUT /t", "5\r\nhello\r\n0\r\n\r\n", headers).outcome()).isEqualTo("400 BadDigest");
        assertThat(send("PUT /t", "1\r\n!\r\n" + body, headers).outcome()).isEqualTo("400 IncompleteBody");
    }

    @Test
    void servesRangesAndConditions() {
        assertThat(send("GET /k", "", "range: bytes=1-2").headers()).containsEntry("content-range", "bytes 1-2/5");
        assertThat(send("GET /k", "", "range: bytes=-2").text()).isEqualTo("lo");
        assertThat(send("GET /k", "", "range: bytes=3-99999999999999999999").text()).isEqualTo("lo");
        assertThat(send("GET /k", "", "range: bytes=5-").outcome()).isEqualTo("416 InvalidRange");
        assertThat(send("GET /k", "", "range: bytes=1-2", "if-range: \"old\"").text()).isEqualTo("hello");
        String modified = send("HEAD /k").headers().get("last-modified");
        assertThat(send("GET /k", "", "if-modified-since: " + modified).outcome()).isEqualTo("304");
        assertThat(send("HEAD /k", "", "if-none-match: " + HELLO_ETAG).outcome()).isEqualTo("304");
        assertThat(send("GET /k", "", "if-unmodified-since: Fri, 24 May 2013 00:00:00 GMT").outcome()).isEqualTo("412 PreconditionFailed");
        for (String line : List.of("GET /k", "PUT /k", "DELETE /k")) {
            assertThat(send(line, "", "if-match: \"old\"").outcome()).isEqualTo("412 PreconditionFailed");
        }
        assertThat(send("PUT /k", "other", "if-none-match: *").outcome()).isEqualTo("412 PreconditionFailed");
        assertThat(send("PUT /k", "other", "if-match: " + HELLO_ETAG).outcome()).isEqualTo("200");
    }

    @Test
    void keysAndMetadataStayText() {
        List<String> keys = List.of(" a\r\n\tb ", "../..//x", "</Key>&amp;'\"", "a+b %41", "k", "\uFFFD", "\uD83D\uDE00");
        keys.forEach(key -> send("PUT /" + UriText.encodePath(key), key, "x-amz-meta-name: é <b>"));
        assertThat(send("GET ?list-type=2").all("Key")).isEqualTo(keys);
        assertThat(send("GET ?encoding-type=url").all("Key").stream().map(UriText::decode)).isEqualTo(keys);
        assertThat(RawClient.decode(send("HEAD /k").headers().get("x-amz-meta-name"))).isEqualTo("é <b>");
        assertThat(send("GET /k?response-content-type=a%0D%0Ax%3Ay").outcome()).isEqualTo("400 InvalidArgument");
        assertThat(RawClient.decode(send("GET /k?response-content-type=%C4%8Ax").headers().get("content-type"))).isEqualTo("Ċx");
        assertThat(send("PUT /k?x-amz-meta-a%0Ab=c").outcome()).isEqualTo("400 InvalidArgument");
        assertThat(send("GET /%01%3C").outcome()).isEqualTo("404 NoSuchKey");
        assertThat(send("PUT /%FF").outcome()).isEqualTo("400 InvalidURI");
        assertThat(send("PUT /" + "%C3%A9".repeat(513)).outcome()).isEqualTo("400 KeyTooLongError");
    }

    @Test
    void bothListingsPage() {
        List.of("a", "d/1", "d/2", "e/1").forEach(key -> send("PUT /" + key));
        Reply first = send("GET ?delimiter=%2F&max-keys=2");
        assertThat(List.of(first.one("Key"), first.one("CommonPrefixes"), first.one("NextMarker"))).containsExactly("a", "d/", "d/");
        assertThat(send("GET ?delimiter=%2F&marker=d%2F").all("CommonPrefixes")).containsExactly("e/");
        String token = send("GET ?list-type=2&start-after=a&max-keys=1").one("NextContinuationToken");
        Reply rest = send("GET ?list-type=2&continuation-token=" + token);
        assertThat(rest.all("Key")).containsExactly("d/2", "e/1", "k");
        assertThat(rest.one("IsTruncated")).isEqualTo("false");
        assertThat(send("GET ?max-keys=-1").outcome()).isEqualTo("400 InvalidArgument");
    }

    @Test
    void deletesManyKeysButReadsNoDtd() {
        String one = "<Object><Key>k</Key></Object>";
        assertThat(send("POST ?delete", "<!DOCTYPE Delete [<!ENTITY e \"k\">]><Delete><Object><Key>&e;</Key></Object></Delete>").outcome())
                .isEqualTo("400 MalformedXML");
        assertThat(send("POST ?delete", "<Delete>" + one.repeat(1001) + "</Delete>").outcome()).isEqualTo("400 MalformedXML");
        assertThat(send("POST ?delete", new byte[3 << 20]).outcome()).isEqualTo("400 MaxMessageLengthExceeded");
        assertThat(send("GET /k").outcome()).isEqualTo("200");
        Reply reply = send("POST ?delete", "<Delete>" + one + "<Object><Key>" + "&amp;".repeat(110_000) + "</Key></Object></Delete>");
        assertThat(reply.text()).contains("<Deleted><Key>k</Key></Deleted>", "<Code>KeyTooLongError</Code>");
        assertThat(send("GET /k").outcome()).isEqualTo("404 NoSuchKey");
    }

    @Test
    void copiesWithOrWithoutMetadata() {
        send("PUT /a%2Bb", "hello", "content-type: text/plain");
        String source = "x-amz-copy-source: " + bucket + "/a%2Bb";
        assertThat(send("PUT /c", "", source).one("ETag")).isEqualTo(HELLO_ETAG);
        assertThat(send("GET /c").headers()).containsEntry("content-type", "text/plain");
        assertThat(send("PUT /a%2Bb", "", source).outcome()).isEqualTo("400 InvalidRequest");
        assertThat(send("PUT /c", "", source, "x-amz-copy-source-if-match: old").outcome()).isEqualTo("412 PreconditionFailed");
        send("PUT /a%2Bb", "", source, "x-amz-metadata-directive: REPLACE", "content-type: text/csv");
        assertThat(send("GET /a%2Bb").headers()).containsEntry("content-type", "text/csv").containsEntry("etag", HELLO_ETAG);
    }

    @Test
    void assemblesAnUploadOfTheChosenParts() {
        byte[] large = new byte[5 << 20];
        new SplittableRandom(1).nextBytes(large);
        String upload = "/m?uploadId=" + send("POST /m?uploads").one("UploadId");
        String first = part(1, send("PUT " + upload + "&partNumber=1", large).headers().get("etag"));
        String second = part(2, send("PUT " + upload + "&partNumber=2", "unused").headers().get("etag"));
        String third = part(3, send("PUT " + upload + "&partNumber=3", "", "x-amz-copy-source: " + bucket + "/k",
                "x-amz-copy-source-range: bytes=1-3").one("ETag"));
        assertThat(send("GET " + upload + "&part-number-marker=1&max-parts=1").all("PartNumber")).containsExactly("2");
        assertThat(complete(upload, third + first).outcome()).isEqualTo("400 InvalidPartOrder");
        assertThat(complete(upload, second + third).outcome()).isEqualTo("400 EntityTooSmall");
        assertThat(complete(upload, part(1, HELLO_ETAG)).outcome()).isEqualTo("400 InvalidPart");
        assertThat(complete(upload.replace("/m", "/other"), first).outcome()).isEqualTo("404 NoSuchUpload");
        assertThat(send("GET /m").outcome()).isEqualTo("404 NoSuchKey");
        assertThat(complete(upload, first + third).one("ETag")).endsWith("-2\"").isEqualTo(complete(upload, first + third).one("ETag"));
        assertThat(send("DELETE " + upload).outcome()).isEqualTo("404 NoSuchUpload");
        byte[] whole = Arrays.copyOf(large, large.length + 3);
        System.arraycopy(new byte[] {'e', 'l', 'l'}, 0, whole, large.length, 3);
        assertThat(send("GET /m", "", "range: bytes=4000000-").body()).isEqualTo(Arrays.copyOfRange(whole, 4_000_000, whole.length));
        assertThat(send("GET /m?partNumber=1").body()).isEqualTo(large);
        Reply last = send("GET /m?partNumber=2");
        assertThat(last.text()).isEqualTo("ell");
        assertThat(last.headers()).containsEntry("x-amz-mp-parts-count", "2")
                .containsEntry("content-range", "bytes 5242880-5242882/5242883");
    }

    @Test
    void aPlainObjectHasOnePart() {
        Reply only = send("GET /k?partNumber=1");
        assertThat(only.outcome() + " " + only.text()).isEqualTo("206 hello");
        assertThat(only.headers()).doesNotContainKey("x-amz-mp-parts-count");
        assertThat(send("GET /k?partNumber=2").outcome()).isEqualTo("416 InvalidPartNumber");
        assertThat(send("GET /k?partNumber=1", "", "range: bytes=0-1").outcome()).isEqualTo("400 InvalidRequest");
        send("PUT /empty");
        assertThat(send("GET /empty?partNumber=1").outcome()).isEqualTo("200");
        assertThat(send("GET /empty", "", "range: bytes=0-9").one("ActualObjectSize")).isEqualTo("0");
    }

    @Test
    void listsUploadsPageByPage() {
        List<String> ids = List.of("a", "a", "a", "b").stream().map(key -> send("POST /" + key + "?uploads").one("UploadId")).toList();
        assertThat(send("DELETE /a?uploadId=" + ids.getFirst()).outcome()).isEqualTo("204");
        Reply page = send("GET ?uploads&max-uploads=1");
        List<String> listed = new ArrayList<>(page.all("UploadId"));
        while (page.one("IsTruncated").equals("true")) {
            page = send("GET ?uploads&max-uploads=1&key-marker=" + page.one("NextKeyMarker") + "&upload-id-marker="
                    + page.one("NextUploadIdMarker"));
            listed.addAll(page.all("UploadId"));
        }
        assertThat(listed).containsExactlyInAnyOrderElementsOf(ids.subList(1, 4)).endsWith(ids.getLast());
    }

    @Test
    void aReaderOfADeletedObjectGetsABrokenConnection() throws IOException {
        send("PUT /k", new byte[24 << 20]);
        try (Socket reader = client.begin("GET " + bucket + "/k", 0)) {
            reader.setReceiveBufferSize(1 << 16);
            assertThat(reader.getInputStream().read()).isEqualTo('H');
            send("DELETE /k");
            assertThat(reader.getInputStream().readAllBytes().length).isLessThan(24 << 20);
        }
    }

    @Test
    void disconnectsClientsThatStall() throws IOException {
        try (Socket inBody = client.begin("PUT " + bucket + "/k", 5);
                Socket inHeaders = new Socket(inBody.getInetAddress(), client.port())) {
            inHeaders.getOutputStream().write('G');
            for (Socket socket : List.of(inBody, inHeaders)) {
                Await.until(Duration.ofMinutes(1), "the server has disconnected", () -> {
                    nanos.addAndGet(S3Server.STALL_TIMEOUT.toNanos());
                    return isClosed(socket);
                });
            }
        }
        assertThat(send("GET /k").text()).isEqualTo("hello");
    }

    private static boolean isClosed(Socket socket) {
        try {
            socket.setSoTimeout(10);
            return socket.getInputStream().read() < 0;
        } catch (IOException e) {
            return !(e instanceof SocketTimeoutException);
        }
    }

    private Reply complete(String upload, String parts) {
        return send("POST " + upload, "<CompleteMultipartUpload>" + parts + "</CompleteMultipartUpload>");
    }

    private static String chunked(String text) {
        return (text.isEmpty() ? "" : Integer.toHexString(text.length()) + "\r\n" + text + "\r\n") + "0\r\n\r\n";
    }

    private static String part(int number, String etag) {
        return "<Part><PartNumber>" + number + "</PartNumber><ETag>" + etag + "</ETag></Part>";
    }

    private Reply send(String line) {
        return send(line, "");
    }

    /// The target of `line` is relative to the test's bucket.
    private Reply send(String line, String body, String... headers) {
        return client.send(line.replaceFirst(" ", " " + bucket), body, headers);
    }

    private Reply send(String line, byte[] body) {
        return client.send(line.replaceFirst(" ", " " + bucket), body);
    }
}
