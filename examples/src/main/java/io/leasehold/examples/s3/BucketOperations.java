package io.leasehold.examples.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.Request;
import io.leasehold.examples.s3.protocol.Response;
import io.leasehold.examples.s3.protocol.S3Exception;
import io.leasehold.examples.s3.protocol.XmlWriter;
import io.leasehold.examples.s3.store.Head;
import io.leasehold.examples.s3.store.ObjectStore;
import io.leasehold.examples.s3.store.Page;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/// The operations on buckets, and the listings of their objects.
final class BucketOperations {
    private static final String REGION = "us-east-1";
    private static final int BUCKETS_PER_PAGE_MAX = 10_000;

    private final ObjectStore store;

    BucketOperations(ObjectStore store) {
        this.store = store;
    }

    /// Unlike in a listing of objects, `ContinuationToken` names the next page.
    Response listBuckets(Request request) {
        long limit = request.number("max-buckets", BUCKETS_PER_PAGE_MAX);
        if (limit < 1 || limit > BUCKETS_PER_PAGE_MAX) {
            throw ErrorCode.INVALID_ARGUMENT.because("max-buckets must be from 1 to " + BUCKETS_PER_PAGE_MAX + ".");
        }
        String after = keyOf(request.parameter("continuation-token"));
        String prefix = request.parameter("prefix");
        boolean isInRegion = request.query().getOrDefault("bucket-region", REGION).equals(REGION);
        List<Map.Entry<String, Long>> later = store.buckets().entrySet().stream()
                .filter(bucket -> isInRegion && bucket.getKey().startsWith(prefix) && bucket.getKey().compareTo(after) > 0).toList();
        XmlWriter xml = XmlWriter.of("ListAllMyBucketsResult").owner("Owner").begin("Buckets");
        later.stream().limit(limit).forEach(bucket -> xml.begin("Bucket").text("Name", bucket.getKey())
                .time("CreationDate", bucket.getValue()).text("BucketRegion", REGION).end());
        xml.end();
        if (later.size() > limit) {
            xml.text("ContinuationToken", tokenOf(later.get((int) limit - 1).getKey()));
        }
        return Response.of(request.query().containsKey("prefix") ? xml.text("Prefix", prefix) : xml);
    }

    /// The body could only name a region, and the store has one. As in S3, only a client of us-east-1 may create its bucket again.
    Response create(Request request, String signedRegion) {
        try {
            store.createBucket(request.name().bucket());
        } catch (S3Exception e) {
            if (e.code() != ErrorCode.BUCKET_ALREADY_OWNED_BY_YOU || !signedRegion.equals(REGION)) {
                throw e;
            }
        }
        return Response.empty(200, Map.of("location", "/" + request.name().bucket()));
    }

    Response head(Request request) {
        store.requireBucket(request.name().bucket());
        return Response.empty(200, Map.of("x-amz-bucket-region", REGION));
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
        if (request.query().containsKey("continuation-token")) {
            xml.text("ContinuationToken", token);
        }
        if (request.query().containsKey("start-after")) {
            xml.key("StartAfter", request.parameter("start-after"), listing.urlEncoded());
        }
        String next = page.nextAfter();
        if (next != null) {
            xml.text("NextContinuationToken", tokenOf(next));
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

    private static String tokenOf(String key) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(key.getBytes(UTF_8));
    }

    private static String keyOf(String token) {
        try {
            return new String(Base64.getUrlDecoder().decode(token), UTF_8);
        } catch (IllegalArgumentException _) {
            throw ErrorCode.INVALID_ARGUMENT.because("The continuation token is not from this store.");
        }
    }
}
