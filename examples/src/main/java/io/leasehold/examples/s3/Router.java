package io.leasehold.examples.s3;

import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.Metadata;
import io.leasehold.examples.s3.protocol.ObjectName;
import io.leasehold.examples.s3.protocol.Payload;
import io.leasehold.examples.s3.protocol.Request;
import io.leasehold.examples.s3.protocol.Response;
import io.leasehold.examples.s3.store.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Finds the operation of a request. One with a parameter that no operation knows is refused, since `PUT key?acl` must not overwrite
/// the object, nor `DELETE bucket?policy` delete the bucket.
final class Router {
    /// Some SDKs add the name of the operation, which means nothing to S3.
    private static final String OPERATION_NAME = "x-id";
    /// Ignoring one of these would break a promise of encryption, retention, access or atomicity.
    private static final List<String> UNSUPPORTED_HEADERS = List.of("x-amz-server-side-encryption", "x-amz-copy-source-server-side-",
            "x-amz-object-lock-", "x-amz-grant-", "x-amz-website-", "x-amz-write-offset-", "x-amz-if-match-");
    private static final Set<String> PRIVATE_ACLS = Set.of("", "private", "bucket-owner-full-control");

    private final List<Route> routes;

    private enum Target { SERVICE, BUCKET, OBJECT }

    private interface Operation {
        Response run(Request request, Payload payload) throws IOException;
    }

    /// @param selector the parameter that chooses the operation; empty for the plain one
    /// @param options the other parameters that it understands
    private record Route(String method, Target target, String selector, List<String> options, Operation operation) {
        boolean accepts(Request request, Target requested) {
            return method.equals(request.method()) && target == requested && (selector.isEmpty() || request.query().containsKey(selector))
                    && request.query().keySet().stream()
                            .allMatch(name -> name.equals(selector) || name.equals(OPERATION_NAME) || options.contains(name));
        }
    }

    Router(ObjectStore store) {
        BucketOperations buckets = new BucketOperations(store);
        ObjectOperations objects = new ObjectOperations(store);
        UploadOperations uploads = new UploadOperations(store);
        List<String> none = List.of();
        List<String> reading = Stream.concat(Stream.of("partNumber"), Metadata.STANDARD.stream().map(name -> "response-" + name)).toList();
        routes = List.of(
                new Route("GET", Target.SERVICE, "", List.of("max-buckets", "continuation-token", "prefix", "bucket-region"),
                        (request, _) -> buckets.listBuckets(request)),
                new Route("PUT", Target.BUCKET, "", none, (request, payload) -> buckets.create(request, payload.signedRegion())),
                new Route("HEAD", Target.BUCKET, "", none, (request, _) -> buckets.head(request)),
                new Route("DELETE", Target.BUCKET, "", none, (request, _) -> buckets.delete(request)),
                new Route("GET", Target.BUCKET, "location", none, (request, _) -> buckets.emptySetting(request, "LocationConstraint")),
                new Route("GET", Target.BUCKET, "versioning", none,
                        (request, _) -> buckets.emptySetting(request, "VersioningConfiguration")),
                new Route("GET", Target.BUCKET, "", listing("max-keys", "marker"), (request, _) -> buckets.listV1(request)),
                new Route("GET", Target.BUCKET, "list-type", listing("max-keys", "start-after", "continuation-token", "fetch-owner"),
                        (request, _) -> buckets.listV2(request)),
                new Route("GET", Target.BUCKET, "uploads", listing("max-uploads", "key-marker", "upload-id-marker"),
                        (request, _) -> uploads.list(request)),
                new Route("POST", Target.BUCKET, "delete", none, objects::deleteMany),
                new Route("GET", Target.OBJECT, "", reading, (request, _) -> objects.get(request)),
                new Route("HEAD", Target.OBJECT, "", reading, (request, _) -> objects.get(request)),
                new Route("PUT", Target.OBJECT, "", none, objects::put),
                new Route("DELETE", Target.OBJECT, "", none, (request, _) -> objects.delete(request)),
                new Route("GET", Target.OBJECT, "tagging", none, (request, _) -> objects.tags(request)),
                new Route("POST", Target.OBJECT, "uploads", none, (request, _) -> uploads.create(request)),
                new Route("PUT", Target.OBJECT, "uploadId", List.of("partNumber"), uploads::putPart),
                new Route("POST", Target.OBJECT, "uploadId", none, uploads::complete),
                new Route("DELETE", Target.OBJECT, "uploadId", none, (request, _) -> uploads.abort(request)),
                new Route("GET", Target.OBJECT, "uploadId", List.of("max-parts", "part-number-marker"),
                        (request, _) -> uploads.listParts(request)));
    }

    Response route(Request request, Payload payload) throws IOException {
        request.headers().forEach((name, value) -> {
            if (isUnsupported(name, value)) {
                throw ErrorCode.NOT_IMPLEMENTED.because("The server does not implement what the header " + name + " asks for.");
            }
        });
        ObjectName name = request.name();
        Target target = !name.key().isEmpty() ? Target.OBJECT : name.bucket().isEmpty() ? Target.SERVICE : Target.BUCKET;
        Route route = routes.stream().filter(one -> one.accepts(request, target)).findFirst().orElseThrow(() -> ErrorCode.NOT_IMPLEMENTED
                .because("The server does not implement " + request.method() + " here with " + request.query().keySet() + "."));
        return route.operation().run(request, payload);
    }

    private static boolean isUnsupported(String header, String value) {
        return switch (header) {
            case "x-amz-acl" -> !PRIVATE_ACLS.contains(value);
            case "x-amz-tagging" -> !value.isEmpty();
            case "x-amz-bucket-object-lock-enabled" -> !value.equalsIgnoreCase("false");
            default -> UNSUPPORTED_HEADERS.stream().anyMatch(header::startsWith);
        };
    }

    private static List<String> listing(String... more) {
        return Stream.concat(Stream.of("prefix", "delimiter", "encoding-type"), Stream.of(more)).toList();
    }
}
