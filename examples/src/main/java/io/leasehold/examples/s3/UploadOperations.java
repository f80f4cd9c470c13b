package io.leasehold.examples.s3;

import io.leasehold.examples.s3.protocol.ByteRange;
import io.leasehold.examples.s3.protocol.Conditions;
import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.Metadata;
import io.leasehold.examples.s3.protocol.Payload;
import io.leasehold.examples.s3.protocol.Request;
import io.leasehold.examples.s3.protocol.Response;
import io.leasehold.examples.s3.protocol.UriText;
import io.leasehold.examples.s3.protocol.XmlDocument;
import io.leasehold.examples.s3.protocol.XmlWriter;
import io.leasehold.examples.s3.store.Head;
import io.leasehold.examples.s3.store.ObjectStore;
import io.leasehold.examples.s3.store.Page;
import io.leasehold.examples.s3.store.Part;
import io.leasehold.examples.s3.store.Upload;
import io.leasehold.examples.s3.store.Uploads;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/// The operations of multipart uploads.
final class UploadOperations {
    private final ObjectStore store;
    private final Uploads uploads;

    UploadOperations(ObjectStore store) {
        this.store = store;
        this.uploads = store.uploads();
    }

    Response create(Request request) {
        UUID id = uploads.create(request.name(), Metadata.of(request));
        return Response.of(about("InitiateMultipartUploadResult", request).text("UploadId", id));
    }

    Response putPart(Request request, Payload payload) throws IOException {
        UUID id = id(request);
        int number = partNumber(request.parameter("partNumber"));
        if (request.header(ObjectOperations.COPY_SOURCE) == null) {
            return Response.empty(200, payload.receipt(uploads.putPart(request.name(), id, number, payload.source()).etag()));
        }
        String header = request.header(ObjectOperations.COPY_SOURCE + "-range");
        Part part = store.read(ObjectOperations.copySource(request), source -> {
            ByteRange range = header == null ? source.whole() : ByteRange.parseExact(header, source.head().sizeBytes());
            return uploads.putPart(request.name(), id, number, ObjectOperations.copied(request, source, range));
        });
        return Response.of(XmlWriter.of("CopyPartResult").time("LastModified", part.modifiedMillis()).etag(part.etag()));
    }

    Response complete(Request request, Payload payload) throws IOException {
        SortedMap<Integer, String> chosen = new TreeMap<>();
        XmlDocument document = XmlDocument.parse(payload.document(false), "CompleteMultipartUpload", "Part", Part.NUMBER_MAX);
        for (Map<String, String> row : document.rows()) {
            int number = partNumber(XmlDocument.required(row, "PartNumber").strip());
            if (!chosen.isEmpty() && number <= chosen.lastKey()) {
                throw ErrorCode.INVALID_PART_ORDER.because("The numbers of the parts must rise.");
            }
            chosen.put(number, Conditions.unquote(XmlDocument.required(row, "ETag")));
        }
        Head head = uploads.complete(request.name(), id(request), chosen, ObjectOperations.condition(request));
        return Response.of(about("CompleteMultipartUploadResult", request)
                .text("Location", "http://" + request.header("host") + UriText.encodePath(request.path())).etag(head.etag()));
    }

    Response abort(Request request) {
        uploads.abort(request.name(), id(request));
        return Response.empty(204, Map.of());
    }

    Response listParts(Request request) {
        long after = request.number("part-number-marker", 0);
        int limit = Listing.limit(request, "max-parts");
        List<Part> later = uploads.parts(request.name(), id(request)).stream().filter(part -> part.number() > after).toList();
        List<Part> page = later.subList(0, Math.min(limit, later.size()));
        XmlWriter xml = about("ListPartsResult", request).text("UploadId", id(request)).owner("Initiator").owner("Owner")
                .text("StorageClass", "STANDARD").text("PartNumberMarker", after)
                .text("NextPartNumberMarker", page.isEmpty() ? after : page.getLast().number()).text("MaxParts", limit)
                .text("IsTruncated", limit > 0 && later.size() > limit);
        page.forEach(part -> xml.begin("Part").text("PartNumber", part.number()).time("LastModified", part.modifiedMillis())
                .etag(part.etag()).text("Size", part.sizeBytes()).end());
        return Response.of(xml);
    }

    Response list(Request request) {
        Listing listing = Listing.of(request, request.parameter("key-marker"), "max-uploads");
        Page<Upload> page = uploads.list(request.name().bucket(), listing.query(), request.parameter("upload-id-marker"));
        XmlWriter xml = XmlWriter.of("ListMultipartUploadsResult").text("Bucket", request.name().bucket())
                .key("KeyMarker", listing.query().after(), listing.urlEncoded())
                .text("UploadIdMarker", request.parameter("upload-id-marker")).text("MaxUploads", listing.query().limit());
        String next = page.nextAfter();
        if (next != null) {
            boolean endsWithUpload = !page.entries().isEmpty() && page.entries().getLast().key().equals(next);
            xml.key("NextKeyMarker", next, listing.urlEncoded())
                    .text("NextUploadIdMarker", endsWithUpload ? page.entries().getLast().id() : "");
        }
        listing.describe(xml, page);
        page.entries().forEach(upload -> xml.begin("Upload").key("Key", upload.key(), listing.urlEncoded()).text("UploadId", upload.id())
                .owner("Initiator").owner("Owner").text("StorageClass", "STANDARD").time("Initiated", upload.initiatedMillis()).end());
        return Response.of(xml);
    }

    private static XmlWriter about(String root, Request request) {
        return XmlWriter.of(root).text("Bucket", request.name().bucket()).text("Key", request.name().key());
    }

    static int partNumber(String text) {
        long number = Request.parseNumber("The number of a part", text);
        if (number < 1 || number > Part.NUMBER_MAX) {
            throw ErrorCode.INVALID_ARGUMENT.because("The number of a part is from 1 to " + Part.NUMBER_MAX + ".");
        }
        return (int) number;
    }

    private static UUID id(Request request) {
        try {
            return UUID.fromString(request.parameter("uploadId"));
        } catch (IllegalArgumentException _) {
            throw Uploads.noSuchUpload();
        }
    }
}
