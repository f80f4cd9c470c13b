package io.leasehold.examples.s3.protocol;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Map;

/// What the server sends back.
///
/// @param status the HTTP status
/// @param headers all but the length and the date
/// @param lengthBytes the length of the body, which a response to HEAD only states
/// @param body exactly so many bytes
public record Response(int status, Map<String, String> headers, long lengthBytes, InputStream body) {
    /// A response without a body.
    public static Response empty(int status, Map<String, String> headers) {
        return new Response(status, headers, 0, InputStream.nullInputStream());
    }

    /// A success with a document.
    public static Response of(XmlWriter document) {
        return of(200, document);
    }

    /// The error document for a request of `resource`.
    public static Response of(S3Exception error, String resource) {
        XmlWriter document = XmlWriter.withoutNamespace("Error").text("Code", error.code().text())
                .text("Message", String.valueOf(error.getMessage())).text("Resource", resource);
        error.details().forEach(document::text);
        return of(error.code().status(), document);
    }

    private static Response of(int status, XmlWriter document) {
        byte[] bytes = document.finish();
        return new Response(status, Map.of("content-type", "application/xml"), bytes.length, new ByteArrayInputStream(bytes));
    }
}
