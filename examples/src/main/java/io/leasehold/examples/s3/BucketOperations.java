package io.leasehold.examples.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.Request;
import io.leasehold.examples.s3.protocol.Response;
import io.leasehold.examples.s3.protocol.XmlWriter;
import io.leasehold.examples.s3.store.Head;
import io.leasehold.examples.s3.store.ObjectStore;
import io.leasehold.examples.s3.store.Page;
import java.util.Base64;
import java.util.Map;

/// The operations on buckets, and the listings of their objects.
final class BucketOperations {
    private final ObjectStore store;

    BucketOperations(ObjectStore store) {
        this.store = store;
    }

    Response listBuckets() {
        XmlWriter xml = XmlWriter.of("ListAllMyBucketsResult").owner("Owner").begin("Buckets");
        store.buckets().forEach((name, created) -> xml.begin("Bucket").text("Name", name).time("CreationDate", created).end());
        return Response.of(xml);
    }

    /// The body could only name a region, and the store has none.
    Response create(Request request) {
        store.createBucket(request.name().bucket());
        return Response.empty(200, Map.of("location", "/" + request.name().bucket()));
    }

    Response head(Request request) {
        store.requireBucket(request.name().bucket());
        return Response.empty(200, Map.of("x-amz-bucket-region", "us-east-1"));
    }

    Response delete(Request request) {
        store.deleteBucket(request.name().bucket());
        return Response.empty(204, Map.of());
    }

    /// An empty document says that the bucket is in the default region, or that it has never had versions.
    Response emptySetting(Request request, String root) {
        store.requireBucket(request.name().bucket());
        return Response.of(XmlWriter.of(root));
    }

    Response listV1(Request request) {
        Listing listing = Listing.of(request, request.parameter("marker"), "max-keys");
        Page<Head> page = store.list(request.name().bucket(), listing.query());
        XmlWriter xml = XmlWriter.of("ListBucketResult").key("Marker", request.parameter("marker"), listing.urlEncoded());
        String next = page.nextAfter();
        if (next != null) {
            xml.key("NextMarker", next, listing.urlEncoded());
        }
        return finish(xml, request, listing, page, true);
    }

    /// A continuation token is the last key of its page, so any server can continue at any time.
    Response listV2(Request request) {
        if (!request.parameter("list-type").equals("2")) {
            throw ErrorCode.INVALID_ARGUMENT.because("The only list-type is 2.");
        }
        String token = request.parameter("continuation-token");
        Listing listing = Listing.of(request, token.isEmpty() ? request.parameter("start-after") : keyOf(token), "max-keys");
        Page<Head> page = store.list(request.name().bucket(), listing.query());
        XmlWriter xml = XmlWriter.of("ListBucketResult").text("KeyCount", page.entries().size() + page.prefixes().size());
        if (!token.isEmpty()) {
            xml.text("ContinuationToken", token);
        }
        if (!request.parameter("start-after").isEmpty()) {
            xml.key("StartAfter", request.parameter("start-after"), listing.urlEncoded());
        }
        String next = page.nextAfter();
        if (next != null) {
            xml.text("NextContinuationToken", Base64.getUrlEncoder().withoutPadding().encodeToString(next.getBytes(UTF_8)));
        }
        return finish(xml, request, listing, page, request.parameter("fetch-owner").equalsIgnoreCase("true"));
    }

    private static Response finish(XmlWriter xml, Request request, Listing listing, Page<Head> page, boolean withOwner) {
        listing.describe(xml.text("Name", request.name().bucket()).text("MaxKeys", listing.query().limit()), page);
        for (Head head : page.entries()) {
            xml.begin("Contents").key("Key", head.key(), listing.urlEncoded()).time("LastModified", head.modifiedMillis())
                    .etag(head.etag()).text("Size", head.sizeBytes()).text("StorageClass", "STANDARD");
            (withOwner ? xml.owner("Owner") : xml).end();
        }
        return Response.of(xml);
    }

    private static String keyOf(String token) {
        try {
            return new String(Base64.getUrlDecoder().decode(token), UTF_8);
        } catch (IllegalArgumentException _) {
            throw ErrorCode.INVALID_ARGUMENT.because("The continuation token is not from this store.");
        }
    }
}
