package io.leasehold.examples.s3.store;

import io.leasehold.examples.s3.protocol.ErrorCode;
import io.leasehold.examples.s3.protocol.ObjectName;
import io.leasehold.examples.s3.protocol.S3Exception;
import io.leasehold.examples.s3.store.Content.Loose;
import io.leasehold.examples.s3.store.Content.State;
import io.leasehold.lease.LeaseException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Links contents into the index, and frees those that are not linked and never will be. Thread-safe.
///
/// A writer reads the leaf, checks that its content is not closed, and swaps the leaf. Whoever frees a content closes it, rewrites the
/// leaf, and goes on only if that does not name the content. So either the writer sees the closed content, or its swap fails, or the
/// other sees the link. Clocks only decide when a content is closed: a wrong one can fail an upload, but cannot damage an object.
final class Contents {
    private final ConcurrentMap<UUID, Content> map;
    private final ConcurrentMap<UUID, Upload> uploads;
    private final Index index;
    private final Chunks chunks;
    private final Reserve reserve;

    Contents(Tables tables, Index index, Chunks chunks, Reserve reserve) {
        this.map = tables.contents();
        this.uploads = tables.uploads();
        this.index = index;
        this.chunks = chunks;
        this.reserve = reserve;
    }

    @Nullable Content get(UUID id) {
        return map.get(id);
    }

    void create(UUID id, Content content) {
        reserve.require();
        map.put(id, content);
    }

    /// Changes a content atomically, and returns the result; `gone` is the error if there is none.
    Content change(UUID id, UnaryOperator<Content> change, Supplier<S3Exception> gone) {
        Content changed = map.computeIfPresent(id, (_, content) -> change.apply(content));
        if (changed == null) {
            throw gone.get();
        }
        return changed;
    }

    /// Makes `head` the object of its key, and frees the previous one; `closed` is the error if its content has been given up.
    void link(ObjectName name, Head head, Precondition condition, Supplier<S3Exception> closed) {
        UUID id = head.content();
        try {
            Head previous = index.update(name, current -> {
                if (names(current, id)) {
                    return current;
                }
                condition.check(current == null ? null : current.etag());
                Content content = map.get(id);
                if (content == null || content.state() == State.CLOSED) {
                    throw closed.get();
                }
                return head;
            });
            if (previous != null && !names(previous, id)) {
                release(previous);
            }
        } catch (LeaseException e) {
            if (e.effect() == LeaseException.Effect.NONE || !turnsOutLinked(name, id)) {
                throw e;
            }
        }
    }

    /// Frees the content of a head that the caller has taken out of the index.
    void release(Head unlinked) {
        Cleanup.attempt(() -> {
            Content content = map.get(unlinked.content());
            if (content != null && content.isMultipart()) {
                // A client that repeats its completion may be about to link it again.
                discard(unlinked.content());
            } else if (content != null) {
                free(unlinked.content(), content);
            }
        });
    }

    /// Closes a content, and frees it unless the index names it. Returns whether it is an object.
    boolean discard(UUID id) {
        Content closed = close(id);
        if (closed == null) {
            return false;
        }
        boolean isObject = reserve.spend(() -> isLinked(closed.name(), id, true));
        if (!isObject) {
            free(id, closed);
        }
        return isObject;
    }

    @Nullable Content close(UUID id) {
        Content closed = amend(id, content -> content.with(State.CLOSED));
        uploads.remove(id);
        return closed;
    }

    /// Frees a content that nobody can link. Its record stays while parts are in flight, because their writers may still add chunks.
    void free(UUID id, Content content) {
        content.parts().forEach(part -> chunks.delete(part.blob(), part.sizeBytes()));
        if (freeDead(id, content)) {
            map.remove(id);
        }
    }

    /// Frees the dead parts of `content`, and returns whether none is in flight.
    boolean freeDead(UUID id, Content content) {
        List<Loose> dead = content.loose().stream().filter(Loose::isDead).toList();
        if (!dead.isEmpty()) {
            freeLoose(id, dead);
        }
        return dead.size() == content.loose().size();
    }

    /// Frees chunks that nobody can make a part.
    void freeLoose(UUID id, List<Loose> loose) {
        loose.forEach(one -> chunks.delete(one.blob(), one.sizeBytes()));
        Set<UUID> blobs = loose.stream().map(Loose::blob).collect(Collectors.toSet());
        amend(id, content -> content.withoutLoose(blobs::contains));
    }

    /// Frees all that was abandoned before `nowMillis`.
    void reclaim(long nowMillis) {
        map.forEach((id, content) -> Cleanup.attempt(() -> reclaim(id, content, nowMillis)));
        for (UUID id : uploads.keySet()) {
            Content content = map.get(id);
            if (content == null || content.state() == State.CLOSED) {
                uploads.remove(id);
            }
        }
    }

    private void reclaim(UUID id, Content seen, long nowMillis) {
        boolean isSettled = seen.state() == State.CLOSED || !seen.isMultipart();
        boolean isOver = seen.state() == State.CLOSED || seen.deadlineMillis() < nowMillis;
        boolean isGarbage = isOver && !(isSettled && isLinked(seen.name(), id, false));
        if (!isGarbage && seen.loose().stream().allMatch(one -> one.deadlineMillis() >= nowMillis)) {
            return;
        }
        // The deadlines count as they are now, since a writer may have postponed them after the scan.
        Content expired = amend(id, content -> (content.deadlineMillis() < nowMillis ? content.with(State.CLOSED) : content).withLoose(
                content.loose().stream().map(one -> one.deadlineMillis() < nowMillis ? Loose.dead(one.blob(), one.sizeBytes()) : one)
                        .toList()));
        if (expired != null) {
            freeDead(id, expired);
            if (isGarbage && expired.state() == State.CLOSED) {
                discard(id);
            }
        }
    }

    /// A change on the way to freeing memory, which must succeed in a full store.
    private @Nullable Content amend(UUID id, UnaryOperator<Content> change) {
        return reserve.spend(() -> Optional.ofNullable(map.computeIfPresent(id, (_, content) -> change.apply(content)))).orElse(null);
    }

    /// Resolves a swap whose response was lost. If the index names another content, this one may still have been there for a moment, so
    /// the swap is not repeated. The reclaimer finds the content that it has replaced.
    private boolean turnsOutLinked(ObjectName name, UUID id) {
        try {
            return isLinked(name, id, true);
        } catch (LeaseException | S3Exception _) {
            return false;
        }
    }

    private boolean isLinked(ObjectName name, UUID id, boolean fences) {
        try {
            return names(fences ? index.fence(name) : index.get(name), id);
        } catch (S3Exception e) {
            if (e.code() != ErrorCode.NO_SUCH_BUCKET) {
                throw e;
            }
            return false;
        }
    }

    private static boolean names(@Nullable Head head, UUID id) {
        return head != null && head.content().equals(id);
    }
}
