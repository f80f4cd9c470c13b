package io.leasehold.examples.s3.store;

import com.google.common.collect.Iterators;
import io.leasehold.examples.s3.protocol.Digests;
import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.ObjectName;
import io.leasehold.examples.s3.protocol.S3Exception;
import io.leasehold.examples.s3.protocol.Source;
import io.leasehold.examples.s3.store.Content.Loose;
import io.leasehold.examples.s3.store.Content.State;
import java.io.IOException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Multipart uploads. All state of one is in its [Content], so any server can take its next request. Thread-safe.
public final class Uploads {
    /// The least size of each part but the last, as in S3.
    static final int PART_BYTES_MIN = 5 << 20;

    /// It bounds what a listing sorts in the heap.
    private static final int UPLOADS_MAX = 10_000;
    private static final Comparator<Upload> ORDER =
            Comparator.comparing(Upload::key, KeyOrder::compare).thenComparing(upload -> upload.id().toString());

    private final ConcurrentMap<UUID, Upload> listed;
    private final Index index;
    private final Contents contents;
    private final Chunks chunks;
    private final Reserve reserve;
    private final Duration timeout;
    private final InstantSource clock;
    private final Supplier<UUID> ids;

    Uploads(Tables tables, Index index, Contents contents, Duration timeout, InstantSource clock, Supplier<UUID> ids) {
        this.listed = tables.uploads();
        this.index = index;
        this.contents = contents;
        this.chunks = new Chunks(tables.chunks());
        this.reserve = new Reserve(tables.reserve());
        this.timeout = timeout;
        this.clock = clock;
        this.ids = ids;
    }

    /// Begins an upload, and returns its id.
    public UUID create(ObjectName name, Map<String, String> headers) {
        index.locate(name.bucket(), name.key());
        if (listed.size() >= UPLOADS_MAX) {
            throw ErrorCode.SLOW_DOWN.because("The store has " + UPLOADS_MAX + " uploads in progress; complete or abort some.");
        }
        UUID id = ids.get();
        contents.create(id, new Content(name.bucket(), name.key(), headers, true, State.OPENED, idleDeadline(), List.of(), List.of()));
        listed.put(id, new Upload(id, name.bucket(), name.key(), clock.millis()));
        return id;
    }

    /// Stores a part, in place of any with its number.
    public Part putPart(ObjectName name, UUID id, int number, Source source) throws IOException {
        reserve.require();
        long start = clock.millis();
        Loose loose = new Loose(ids.get(), source.sizeBytes(), Heartbeat.deadline(start));
        changeOpen(name, id, content -> content.withLoose(loose).keptUntil(loose.deadlineMillis()));
        Part part;
        Content changed;
        try {
            String etag = chunks.write(loose.blob(), source, new Heartbeat(clock, start, deadline -> changeOpen(name, id,
                    content -> inFlight(content, loose).withLoose(new Loose(loose.blob(), loose.sizeBytes(), deadline))
                            .keptUntil(deadline))));
            Part written = new Part(number, loose.blob(), source.sizeBytes(), etag, clock.millis());
            changed = changeOpen(name, id, content -> inFlight(content, loose).withPart(written));
            part = written;
        } catch (IOException | RuntimeException e) {
            Cleanup.attemptAfter(e, () -> contents.freeLoose(id, List.of(loose)));
            throw e;
        }
        Cleanup.attempt(() -> contents.freeDead(id, changed));
        return part;
    }

    /// Makes an object of the parts with these numbers and entity tags. A client may repeat the call, after a failure or a success.
    public Head complete(ObjectName name, UUID id, SortedMap<Integer, String> chosen, Precondition condition) {
        Content sealed = contents.change(id, content -> {
            if (of(name, content).state() != State.OPENED) {
                return content;
            }
            return requireComplete(content.keeping(part -> chosen.containsKey(part.number())), chosen).with(State.SEALED)
                    .keptUntil(Math.max(idleDeadline(), Heartbeat.deadline(clock.millis())));
        }, Uploads::noSuchUpload);
        if (!etags(sealed).equals(chosen)) {
            throw noSuchUpload();
        }
        MessageDigest md5 = Digests.of("md5");
        sealed.parts().forEach(part -> md5.update(HexFormat.of().parseHex(part.etag())));
        Head head = new Head(name.key(), id, sealed.parts().stream().mapToLong(Part::sizeBytes).sum(),
                HexFormat.of().formatHex(md5.digest()) + "-" + chosen.size(), clock.millis());
        contents.link(name, head, condition, Uploads::noSuchUpload);
        Cleanup.attempt(() -> {
            contents.close(id);
            contents.freeDead(id, sealed);
        });
        return head;
    }

    /// Ends an upload, and frees its parts.
    public void abort(ObjectName name, UUID id) {
        inProgress(name, id);
        if (contents.discard(id)) {
            throw noSuchUpload();
        }
    }

    /// The parts of an upload, by rising numbers.
    public List<Part> parts(ObjectName name, UUID id) {
        return inProgress(name, id).parts();
    }

    /// Lists the uploads of a bucket by key and id, after a scan of all uploads in progress.
    ///
    /// @param afterId the page begins with the later uploads of the query's key `after`; empty to begin with the next key
    public Page<Upload> list(String bucket, Page.Query query, String afterId) {
        index.locate(bucket, "");
        Iterator<Upload> sorted = listed.values().stream()
                .filter(upload -> upload.bucket().equals(bucket) && upload.key().startsWith(query.prefix()))
                .filter(upload -> !upload.key().equals(query.after())
                        || (!afterId.isEmpty() && upload.id().toString().compareTo(afterId) > 0))
                .sorted(ORDER).iterator();
        return Page.read(query, from -> Iterators.tryFind(sorted, upload -> KeyOrder.compare(upload.key(), from) >= 0).orNull(),
                Upload::key);
    }

    /// The error for an id that names no upload in progress.
    public static S3Exception noSuchUpload() {
        return ErrorCode.NO_SUCH_UPLOAD.because("The upload does not exist; it may have been completed, aborted or abandoned.");
    }

    void abortAll(String bucket) {
        listed.values().stream().filter(upload -> upload.bucket().equals(bucket)).forEach(upload -> contents.discard(upload.id()));
    }

    private long idleDeadline() {
        return clock.millis() + timeout.toMillis();
    }

    private Content changeOpen(ObjectName name, UUID id, UnaryOperator<Content> change) {
        return contents.change(id, content -> {
            if (of(name, content).state() != State.OPENED) {
                throw noSuchUpload();
            }
            return change.apply(content).keptUntil(idleDeadline());
        }, Uploads::noSuchUpload);
    }

    private Content inProgress(ObjectName name, UUID id) {
        Content content = of(name, contents.get(id));
        if (content.state() == State.CLOSED) {
            throw noSuchUpload();
        }
        return content;
    }

    private static Content of(ObjectName name, @Nullable Content content) {
        if (content == null || !content.isMultipart() || !content.name().equals(name)) {
            throw noSuchUpload();
        }
        return content;
    }

    private static Content inFlight(Content content, Loose part) {
        if (content.loose().stream().noneMatch(one -> one.blob().equals(part.blob()) && !one.isDead())) {
            throw ObjectStore.abandoned();
        }
        return content;
    }

    private static Content requireComplete(Content content, SortedMap<Integer, String> chosen) {
        Map<Integer, String> stored = etags(content);
        chosen.forEach((number, etag) -> {
            if (!etag.equals(stored.get(number))) {
                throw ErrorCode.INVALID_PART.because("Part " + number + " is missing, or has another entity tag.");
            }
        });
        for (Part part : content.parts()) {
            if (part.number() != chosen.lastKey() && part.sizeBytes() < PART_BYTES_MIN) {
                throw ErrorCode.ENTITY_TOO_SMALL.because("Part " + part.number() + " is not the last, and has less than 5 MiB.");
            }
        }
        return content;
    }

    private static Map<Integer, String> etags(Content content) {
        return content.parts().stream().collect(Collectors.toMap(Part::number, Part::etag));
    }
}
