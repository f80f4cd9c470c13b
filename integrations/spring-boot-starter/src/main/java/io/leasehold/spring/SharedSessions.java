package io.leasehold.spring;

import com.google.common.collect.Maps;
import io.leasehold.integration.internal.Warnings;
import io.leasehold.spring.SharedSession.Stored;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteHashMap;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.SessionIdGenerator;

/// Keeps HTTP sessions in a map, each with what is left of its timeout as its time to live. Thread-safe.
///
/// A save merges the request's changes into the stored session by compare-and-set. It brings back no session that has been deleted.
/// [SessionRenewals] keep a session from expiring before that save.
final class SharedSessions implements FindByIndexNameSessionRepository<SharedSession>, AutoCloseable {
    /// Those from which Spring Session takes the principal.
    static final Set<String> PRINCIPAL_ATTRIBUTES = Set.of(PRINCIPAL_NAME_INDEX_NAME, "SPRING_SECURITY_CONTEXT");

    /// A cookie may have any length.
    private static final int ID_CHARS_MAX = 256;
    /// A session in use is listed again so often, and at least four times in its timeout.
    private static final long LISTING_MILLIS = 60_000;

    final SessionEvents events;
    final SessionRenewals renewals;

    private final Supplier<RemoteHashMap<String, Stored>> sessions;
    private final PrincipalIndex index;
    private final Parts parts;

    /// @param interval the timeout of a new session
    record Parts(StoredValues values, Warnings warnings, SessionIdGenerator ids, Duration interval, InstantSource clock) {
    }

    /// What a save has done.
    ///
    /// @param before what the store had under the same id
    /// @param life `null` if the session has expired, and is gone
    private record Saved(@Nullable Stored before, Stored after, @Nullable Duration life) {
    }

    /// Opens its maps when it first needs them.
    SharedSessions(Leasehold client, SessionSettings settings, Parts parts) {
        this.parts = parts;
        sessions = opening(settings.configure(client, client.map(settings.name(), Codec.UTF_8, Codec.ofRecord(Stored.class))));
        index = new PrincipalIndex(opening(settings.configure(client,
                client.map(settings.name() + "/principals", Codec.UTF_8, Codec.mapOf(Codec.UTF_8, Codec.LONG)))),
                ids -> Maps.transformValues(sessions.get().getAll(ids), Stored::principal));
        events = new SessionEvents(client, settings, sessions, parts);
        renewals = new SessionRenewals(this::renew, parts.warnings);
    }

    private static <V> Supplier<RemoteHashMap<String, V>> opening(MapBuilder<String, V> builder) {
        AtomicReference<@Nullable RemoteHashMap<String, V>> opened = new AtomicReference<>();
        // Without a lock, so that requests do not wait one after another for a node that is down.
        return () -> {
            if (opened.get() == null) {
                RemoteHashMap<String, V> own = builder.open();
                if (!opened.compareAndSet(null, own)) {
                    own.close();
                }
            }
            return Objects.requireNonNull(opened.get());
        };
    }

    /// Zero is for ever.
    static Duration lifeOf(long millis) {
        return millis <= 0 || millis > MapOptions.TIME_TO_LIVE_MAX.toMillis() ? Duration.ZERO : Duration.ofMillis(millis);
    }

    @Override
    public SharedSession createSession() {
        long now = parts.clock.millis();
        Stored empty = new Stored(now, now, parts.interval.toMillis(), "", Map.of());
        SharedSession session = new SharedSession(parts.ids.generate(), empty, true, parts, renewals);
        Optional.ofNullable(ServedRequest.taking()).ifPresent(request -> request.hold(session));
        return session;
    }

    @Override
    public void save(SharedSession session) {
        String id = session.getId();
        String storedId = session.storedId();
        boolean isChanged = session.isChanged();
        Function<@Nullable Stored, Stored> encoded = session.changes();
        Function<@Nullable Stored, Saved> changes = before -> {
            Stored after = encoded.apply(before);
            return new Saved(before, after, session.lifeWith(after));
        };
        Saved saved = Retries.despiteDoubts(() -> storedId == null ? Optional.of(put(id, changes.apply(null)))
                : storedId.equals(id) ? merge(id, changes) : move(storedId, id, changes)).orElse(null);
        if (saved == null) {
            return;
        }
        session.noteSaved(id, saved.after);
        renewals.noteSaved(session);
        Duration life = Objects.requireNonNullElse(saved.life, parts.interval);
        if (storedId == null) {
            events.noteCreated(id, saved.after, life);
        } else if (!storedId.equals(id)) {
            events.noteMoved(storedId, id, saved.after, life);
        } else if (isChanged && saved.life != null) {
            events.noteChanged(id, saved.after, life);
        }
        if (saved.life == null) {
            events.noteExpired(id, saved.after);
            return;
        }
        list(session, id, saved);
    }

    /// Stores only the access, since the request may be in the middle of its changes. Returns false if the session is gone.
    private boolean renew(SharedSession session) {
        String id = Objects.requireNonNull(session.storedId());
        return Retries.despiteDoubts(() -> Retries.untilWon("the session", () -> tryRenew(session, id)));
    }

    private @Nullable Boolean tryRenew(SharedSession session, String id) {
        Stored current = sessions.get().get(id);
        Instant access = session.accessToStore();
        if (current == null || access == null) {
            return current != null;
        }
        Stored next = current.accessedAt(Math.max(current.accessedMillis(), access.toEpochMilli()));
        long idleMillis = Math.max(0, parts.clock.millis() - next.accessedMillis());
        Duration life = next.intervalMillis() <= 0 ? Duration.ZERO : lifeOf(Math.max(1, next.intervalMillis() - idleMillis));
        if (!sessions.get().replace(id, current, next, life)) {
            return null;
        }
        list(session, id, new Saved(current, next, life));
        session.noteRenewed(access, next.accessedMillis());
        return true;
    }

    private void list(SharedSession session, String id, Saved saved) {
        if (!saved.after.principal().isEmpty() && (session.isUnlisted || needsListing(saved))) {
            session.isUnlisted = true;
            index.renew(saved.after.principal(), id, saved.after.intervalMillis());
            session.isUnlisted = false;
        }
    }

    private boolean needsListing(Saved saved) {
        Stored before = saved.before;
        Stored after = saved.after;
        if (before == null || !before.principal().equals(after.principal()) || before.intervalMillis() != after.intervalMillis()) {
            return true;
        }
        long periodMillis = after.intervalMillis() <= 0 ? LISTING_MILLIS : Math.clamp(after.intervalMillis() / 4, 1, LISTING_MILLIS);
        long period = before.accessedMillis() / periodMillis;
        return period != after.accessedMillis() / periodMillis || period != parts.clock.millis() / periodMillis;
    }

    private Saved put(String id, Saved session) {
        if (session.life != null) {
            sessions.get().set(id, session.after, session.life);
        }
        return new Saved(null, session.after, session.life);
    }

    private Optional<Saved> merge(String id, Function<@Nullable Stored, Saved> changes) {
        return Retries.untilWon("the session", () -> {
            Stored current = sessions.get().get(id);
            if (current == null) {
                return Optional.empty();
            }
            Saved next = changes.apply(current);
            return (next.life == null ? sessions.get().remove(id, current) : sessions.get().replace(id, current, next.after, next.life))
                    ? Optional.of(next) : null;
        });
    }

    /// Moves a session to a new id, which no other request knows yet. The copy stays only if the original was removed unchanged, so a
    /// concurrent logout is not undone.
    private Optional<Saved> move(String from, String to, Function<@Nullable Stored, Saved> changes) {
        if (!sessions.get().containsKey(from)) {
            // An attempt in doubt may have moved it.
            return merge(to, changes).map(saved -> new Saved(null, saved.after, saved.life));
        }
        return Retries.untilWon("the session", () -> {
            Stored current = sessions.get().get(from);
            if (current == null) {
                Retries.despiteDoubts(() -> sessions.get().delete(to));
                return Optional.empty();
            }
            Saved next = put(to, changes.apply(current));
            return sessions.get().remove(from, current) ? Optional.of(next) : null;
        });
    }

    @Override
    public @Nullable SharedSession findById(String id) {
        Stored stored = isId(id) ? sessions.get().get(id) : null;
        if (stored == null) {
            return null;
        }
        SharedSession session = new SharedSession(id, stored, false, parts, renewals);
        // A request must not get a session that expires before its access has reached the node.
        return ServedRequest.taking() == null || session.access(parts.clock.instant()) ? session : null;
    }

    private static boolean isId(String id) {
        return id.length() <= ID_CHARS_MAX && StandardCharsets.UTF_8.newEncoder().canEncode(id);
    }

    @Override
    public void deleteById(String id) {
        if (isId(id)) {
            Retries.despiteDoubts(() -> Optional.ofNullable(sessions.get().remove(id))).ifPresent(last -> events.noteDeleted(id, last));
        }
    }

    @Override
    public Map<String, SharedSession> findByIndexNameAndIndexValue(String indexName, String principal) {
        Map<String, SharedSession> found = new HashMap<>();
        if (indexName.equals(PRINCIPAL_NAME_INDEX_NAME)) {
            sessions.get().getAll(index.idsOf(principal))
                    .forEach((id, stored) -> found.put(id, new SharedSession(id, stored, false, parts, renewals)));
        }
        found.values().removeIf(session -> !session.principal().equals(principal));
        return found;
    }

    @Override
    public void close() {
        renewals.close();
        events.close();
    }
}
