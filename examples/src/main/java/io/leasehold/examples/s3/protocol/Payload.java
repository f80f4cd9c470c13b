package io.leasehold.examples.s3.protocol;

import com.google.common.base.Ascii;
import java.io.IOException;
import java.io.InputStream;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The body of a request, with all that its headers promise of it: length, signed hash, chunk signatures and checksums. Not thread-safe.
public final class Payload {
    /// It holds 1,000 keys or 10,000 parts.
    private static final int DOCUMENT_BYTES_MAX = 2 << 20;
    private static final String CHECKSUM = "x-amz-checksum-";
    private static final Set<String> NO_CHECKSUMS = Set.of(CHECKSUM + "algorithm", CHECKSUM + "mode", CHECKSUM + "type");
    private static final Pattern SHA256 = Pattern.compile("\\p{XDigit}{64}");
    private static final Pattern MD5 = Pattern.compile("[A-Za-z0-9+/]{22}==");

    private final Request request;
    private final Signature signature;
    private final List<Runnable> checks = new ArrayList<>();
    private final Map<String, String> checksums = new HashMap<>();
    private InputStream in;

    /// The body `in` of an authentic request. Call either [#source] or [#document], once.
    public Payload(Request request, Signature signature, InputStream in) {
        this.request = request;
        this.signature = signature;
        this.in = in;
    }

    /// The region for which the client has signed the request.
    public String signedRegion() {
        return signature.region();
    }

    /// The body as the bytes of an object or a part.
    public Source source() {
        return open(true);
    }

    /// The whole body, verified.
    ///
    /// @param hasChecksums false if the headers `x-amz-checksum-` describe something else, as when they complete an upload
    public byte[] document(boolean hasChecksums) throws IOException {
        Source source = open(hasChecksums);
        if (!source.isSizeStated() || source.sizeBytes() <= DOCUMENT_BYTES_MAX) {
            byte[] bytes = source.read(new byte[(int) Math.min(source.sizeBytes(), DOCUMENT_BYTES_MAX + 1)], () -> { });
            if (bytes.length <= DOCUMENT_BYTES_MAX) {
                source.finish();
                return bytes;
            }
        }
        throw ErrorCode.MAX_MESSAGE_LENGTH_EXCEEDED.because("An XML body has at most " + DOCUMENT_BYTES_MAX + " bytes.");
    }

    /// The headers of a response to a stored body: its entity tag, and the checksums that were verified.
    public Map<String, String> receipt(String etag) {
        Map<String, String> headers = new HashMap<>(checksums);
        headers.put("etag", Conditions.quote(etag));
        return headers;
    }

    private Source open(boolean hasChecksums) {
        AwsChunkedStream chunked = switch (signature.payloadHash()) {
            case "STREAMING-AWS4-HMAC-SHA256-PAYLOAD" -> new AwsChunkedStream(in, signature, false);
            case "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER" -> new AwsChunkedStream(in, signature, true);
            case "STREAMING-UNSIGNED-PAYLOAD-TRAILER" -> new AwsChunkedStream(in, null, true);
            default -> null;
        };
        if (chunked != null) {
            in = chunked;
        } else if (!signature.payloadHash().equals(SignatureV4.UNSIGNED_PAYLOAD)) {
            expectSha256(signature.payloadHash());
        }
        String trailer = request.header("x-amz-trailer");
        if (trailer != null) {
            String name = Ascii.toLowerCase(trailer);
            if (chunked == null || !name.startsWith(CHECKSUM)) {
                throw ErrorCode.INVALID_REQUEST.because("A trailer is a checksum at the end of an aws-chunked body.");
            }
            expectChecksum(name, () -> chunked.trailer(name));
        }
        request.headers().forEach((name, value) -> {
            if (hasChecksums && name.startsWith(CHECKSUM) && !NO_CHECKSUMS.contains(name)) {
                expectChecksum(name, () -> value);
            }
        });
        long sizeBytes = chunked != null ? length("x-amz-decoded-content-length")
                : "chunked".equalsIgnoreCase(request.header("transfer-encoding")) ? Source.UNSTATED : length("content-length");
        return new Source(in, sizeBytes, contentMd5(), () -> checks.forEach(Runnable::run));
    }

    private long length(String header) {
        String length = request.header(header);
        if (length == null) {
            throw ErrorCode.MISSING_CONTENT_LENGTH.because("The request needs the header " + header + ".");
        }
        return Request.parseNumber(header, length);
    }

    private byte @Nullable [] contentMd5() {
        String md5 = request.header("content-md5");
        if (md5 != null && !MD5.matcher(md5).matches()) {
            throw ErrorCode.INVALID_DIGEST.because("Content-MD5 is 16 bytes in Base64.");
        }
        return md5 == null ? null : Base64.getDecoder().decode(md5);
    }

    private void expectSha256(String hash) {
        if (!SHA256.matcher(hash).matches()) {
            throw ErrorCode.INVALID_ARGUMENT.because("x-amz-content-sha256 is neither a hash nor a mode that the server knows.");
        }
        MessageDigest digest = digest("sha256");
        checks.add(() -> {
            if (!MessageDigest.isEqual(digest.digest(), HexFormat.of().parseHex(hash))) {
                throw ErrorCode.CONTENT_SHA256_MISMATCH.because("The body does not match its x-amz-content-sha256.");
            }
        });
    }

    private void expectChecksum(String header, Supplier<@Nullable String> expected) {
        MessageDigest digest = digest(header.substring(CHECKSUM.length()));
        checks.add(() -> {
            String actual = Base64.getEncoder().encodeToString(digest.digest());
            if (!actual.equals(expected.get())) {
                throw ErrorCode.BAD_DIGEST.because("The body does not match its " + header + ".");
            }
            checksums.put(header, actual);
        });
    }

    private MessageDigest digest(String algorithm) {
        MessageDigest digest = Digests.of(algorithm);
        in = new DigestInputStream(in, digest);
        return digest;
    }
}
