package io.leasehold.examples.s3;

import com.google.common.collect.Maps;
import io.leasehold.examples.s3.protocol.ByteRange;
import io.leasehold.examples.s3.protocol.Conditions;
import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.Metadata;
import io.leasehold.examples.s3.protocol.ObjectName;
import io.leasehold.examples.s3.protocol.Payload;
import io.leasehold.examples.s3.protocol.Request;
import io.leasehold.examples.s3.protocol.Response;
import io.leasehold.examples.s3.protocol.S3Exception;
import io.leasehold.examples.s3.protocol.Source;
import io.leasehold.examples.s3.protocol.UriText;
import io.leasehold.examples.s3.protocol.XmlDocument;
import io.leasehold.examples.s3.protocol.XmlWriter;
import io.leasehold.examples.s3.store.Head;
import io.leasehold.examples.s3.store.ObjectStore;
import io.leasehold.examples.s3.store.Precondition;
import io.leasehold.examples.s3.store.StoredObject;
import io.leasehold.lease.LeaseException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The operations on whole objects.
final class ObjectOperations {
    static final String COPY_SOURCE = "x-amz-copy-source";

    private static final int DELETIONS_MAX = 1000;
    private static final Set<String> CACHE_HEADERS = Set.of("etag", "last-modified", "cache-control", "expires");

    private final ObjectStore store;

    ObjectOperations(ObjectStore store) {
        this.store = store;
    }

    /// Serves GET and HEAD.
    Response get(Request request) throws IOException {
        return store.read(request.name(), object -> {
            Head head = object.head();
            Map<String, String> headers = Metadata.forResponse(object.headers(), request);
            headers.putAll(Map.of("etag", Conditions.quote(head.etag()), "last-modified", Conditions.date(head.modifiedMillis()),
                    "accept-ranges", "bytes"));
            if (!Conditions.isModified(request, "", head.etag(), head.modifiedMillis())) {
                return Response.empty(304, Maps.filterKeys(headers, CACHE_HEADERS::contains));
            }
            Optional<ByteRange> part = request.query().containsKey("partNumber") ? numberedPart(request, object, headers)
                    : Optional.ofNullable(request.header("range")).filter(_ -> Conditions.allowsRange(request, head.etag()))
                            .flatMap(range -> ByteRange.parse(range, head.sizeBytes()));
            part.ifPresent(range -> headers.put("content-range", range.contentRange(head.sizeBytes())));
            ByteRange range = part.orElse(object.whole());
            return new Response(part.isPresent() ? 206 : 200, headers, range.length(),
                    request.method().equals("HEAD") ? InputStream.nullInputStream() : object.bytes(range));
        });
    }

    /// The transfer managers of Amazon's SDKs download each object so. `Content-Range` cannot describe an empty object.
    private static Optional<ByteRange> numberedPart(Request request, StoredObject object, Map<String, String> headers) {
        if (request.header("range") != null) {
            throw ErrorCode.INVALID_REQUEST.because("A request asks for a range or for a part, but not for both.");
        }
        int number = UploadOperations.partNumber(request.parameter("partNumber"));
        if (number > object.partCount()) {
            throw ErrorCode.INVALID_PART_NUMBER.because("The object has " + object.partCount() + " parts.");
        }
        if (object.isMultipart()) {
            headers.put("x-amz-mp-parts-count", String.valueOf(object.partCount()));
        }
        return object.head().sizeBytes() == 0 ? Optional.empty() : Optional.of(object.part(number));
    }

    Response put(Request request, Payload payload) throws IOException {
        if (request.header(COPY_SOURCE) != null) {
            return copy(request);
        }
        Head head = store.put(request.name(), Metadata.of(request), payload.source(), condition(request));
        return Response.empty(200, payload.receipt(head.etag()));
    }

    Response delete(Request request) {
        store.delete(request.name(), condition(request));
        return Response.empty(204, Map.of());
    }

    Response deleteMany(Request request, Payload payload) throws IOException {
        String bucket = request.name().bucket();
        store.requireBucket(bucket);
        XmlDocument document = XmlDocument.parse(payload.document(true), "Delete", "Object", DELETIONS_MAX);
        document.rows().forEach(row -> XmlDocument.required(row, "Key"));
        boolean isQuiet = Boolean.parseBoolean(document.fields().getOrDefault("Quiet", "").strip());
        XmlWriter xml = XmlWriter.of("DeleteResult");
        for (Map<String, String> row : document.rows()) {
            String key = XmlDocument.required(row, "Key");
            try {
                if (row.size() > 1) {
                    throw ErrorCode.NOT_IMPLEMENTED.because("The server deletes by key alone, without versions or conditions.");
                }
                store.delete(new ObjectName(bucket, key), Precondition.NONE);
                if (!isQuiet) {
                    xml.begin("Deleted").text("Key", key).end();
                }
            } catch (S3Exception e) {
                xml.begin("Error").text("Key", key).text("Code", e.code().text()).text("Message", String.valueOf(e.getMessage())).end();
            } catch (LeaseException e) {
                // This ends the whole request, since each further key would wait for the same timeout.
                throw e.afterPartialEffect();
            }
        }
        return Response.of(xml);
    }

    /// No object has tags, but `aws s3 cp` asks for them before it copies in parts.
    Response tags(Request request) throws IOException {
        return store.read(request.name(), _ -> Response.of(XmlWriter.of("Tagging").begin("TagSet")));
    }

    private Response copy(Request request) throws IOException {
        String directive = request.headers().getOrDefault("x-amz-metadata-directive", "COPY");
        if (!directive.equals("COPY") && !directive.equals("REPLACE")) {
            throw ErrorCode.INVALID_ARGUMENT.because("x-amz-metadata-directive is COPY or REPLACE.");
        }
        ObjectName from = copySource(request);
        if (from.equals(request.name()) && directive.equals("COPY")) {
            throw ErrorCode.INVALID_REQUEST.because("A copy of an object onto itself must replace its metadata.");
        }
        Head head = store.read(from, object -> store.put(request.name(), directive.equals("COPY") ? object.headers() : Metadata.of(request),
                copied(request, object, object.whole()), condition(request)));
        return Response.of(XmlWriter.of("CopyObjectResult").time("LastModified", head.modifiedMillis()).etag(head.etag()));
    }

    static ObjectName copySource(Request request) {
        String source = request.headers().getOrDefault(COPY_SOURCE, "");
        if (source.contains("?")) {
            throw ErrorCode.NOT_IMPLEMENTED.because("The server has no versions to copy from.");
        }
        ObjectName name = ObjectName.ofPath(UriText.decode(source));
        if (name.key().isEmpty()) {
            throw ErrorCode.INVALID_ARGUMENT.because(COPY_SOURCE + " is BUCKET/KEY.");
        }
        return name;
    }

    /// The bytes that a copy takes from its source, if that meets the request's conditions.
    static Source copied(Request request, StoredObject source, ByteRange range) {
        if (!Conditions.isModified(request, COPY_SOURCE + "-", source.head().etag(), source.head().modifiedMillis())) {
            throw Conditions.failed();
        }
        return new Source(source.bytes(range), range.length());
    }

    static Precondition condition(Request request) {
        return etag -> Conditions.checkWrite(request, etag);
    }
}
