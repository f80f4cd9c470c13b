package io.leasehold.examples.s3.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.hash.HashCode;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import java.security.MessageDigest;

/// The chain of one request's signatures: that of its headers, then that of each chunk, and last that of the trailer. Not thread-safe.
public final class Signature {
    private static final HashCode EMPTY = Hashing.sha256().hashBytes(new byte[0]);

    private final HashFunction mac;
    private final String timeAndScope;
    private final String payloadHash;
    private String previous = "";

    Signature(HashFunction mac, String time, String scope, String payloadHash) {
        this.mac = mac;
        this.timeAndScope = time + "\n" + scope;
        this.payloadHash = payloadHash;
    }

    /// The SHA-256 of the body that the client has signed, or the word that stands in its place.
    String payloadHash() {
        return payloadHash;
    }

    String region() {
        return Splitter.on('/').splitToList(timeAndScope).get(1);
    }

    void verifyRequest(HashCode canonicalRequest, String claimed) {
        verify("", canonicalRequest.toString(), claimed);
    }

    void verifyChunk(HashCode chunk, String claimed) {
        verify("-PAYLOAD", previous + "\n" + EMPTY + "\n" + chunk, claimed);
    }

    void verifyTrailer(HashCode trailer, String claimed) {
        verify("-TRAILER", previous + "\n" + trailer, claimed);
    }

    private void verify(String kind, String signed, String claimed) {
        String expected = mac.hashString(SignatureV4.ALGORITHM + kind + "\n" + timeAndScope + "\n" + signed, UTF_8).toString();
        // The comparison takes the same time wherever the two differ.
        if (!MessageDigest.isEqual(expected.getBytes(UTF_8), claimed.getBytes(UTF_8))) {
            throw ErrorCode.SIGNATURE_DOES_NOT_MATCH.because("The signature is wrong; check the secret key.");
        }
        previous = expected;
    }
}
