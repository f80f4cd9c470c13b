package io.leasehold.spring;

import com.google.common.collect.Maps;
import io.leasehold.integration.internal.ObjectValues;
import io.leasehold.integration.internal.Warnings;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteHashMap;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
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

/// Keeps HTTP sessions in a map, each with its timeout as its time to live. Thread-safe.
///
/// A save merges the request's changes into the stored session by compare-and-set. It brings back no session that has been deleted.
final class SharedSessions implements FindByIndexNameSessionRepository<SharedSession> {
    /// Those from which Spring Session takes the principal.
    static final Set<String> PRINCIPAL_ATTRIBUTES = Set.of(PRINCIPAL_NAME_INDEX_NAME, "SPRING_SECURITY_CONTEXT");

    /// A cookie may have any length.
    private static final int ID_CHARS_MAX = 256;
    private static final int DOUBTS_MAX = 3;

    private final Supplier<RemoteHashMap<String, SharedSession.Stored>> sessions;
    private final PrincipalIndex index;
    private final Parts parts;

    /// @param interval the timeout of a new session
    record Parts(ObjectValues values, Warnings warnings, SessionIdGenerator ids, Duration interval, InstantSource clock) {
    }

    /// Opens its maps when it first needs them.
    SharedSessions(Leasehold client, SessionSettings settings, Parts parts) {
        this.parts = parts;
        sessions = opening(client.map(settings.name(), Codec.UTF_8, Codec.ofRecord(SharedSession.Stored.class)), settings);
        index = new PrincipalIndex(
                opening(client.map(settings.name() + "/principals", Codec.UTF_8, Codec.mapOf(Codec.UTF_8, Codec.LONG)), settings),
                ids -> Maps.transformValues(sessions.get().getAll(ids), SharedSession.Stored::principal));
    }

    private static <V> Supplier<RemoteHashMap<String, V>> opening(MapBuilder<String, V> map, SessionSettings settings) {
        MapBuilder<String, V> builder = (settings.replicas() == 0 ? map.recreateIfLost() : map.replicas(settings.replicas()))
                .timeout(settings.timeout());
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

    /// Runs a step that does no harm if it runs twice.
    static <T> T despiteDoubts(Supplier<T> step) {
        for (int doubts = 1;; doubts++) {
            try {
                return step.get();
            } catch (OutcomeUnknownException e) {
                if (doubts == DOUBTS_MAX) {
                    throw e;
                }
            }
        }
    }

    @Override
    public SharedSession createSession() {
        long now = parts.clock.millis();
        return sessionOf(parts.ids.generate(), new SharedSession.Stored(now, now, parts.interval.toMillis(), "", Map.of()), true);
    }

    private SharedSession sessionOf(String id, SharedSession.Stored stored, boolean isNew) {
        return new SharedSession(id, stored, isNew, parts.values, parts.warnings, parts.ids);
    }

    @Override
    public void save(SharedSession session) {
        String id = session.getId();
        String storedId = session.storedId();
        Function<SharedSession.@Nullable Stored, SharedSession.Stored> changes = session.changes();
        despiteDoubts(() -> storedId == null ? Optional.of(put(id, changes.apply(null)))
                : storedId.equals(id) ? merge(id, changes) : move(storedId, id, changes)).ifPresent(saved -> {
                    session.noteSaved(id, saved);
                    if (!saved.principal().isEmpty()) {
                        index.renew(saved.principal(), id, saved.intervalMillis());
                    }
                });
    }

    private SharedSession.Stored put(String id, SharedSession.Stored session) {
        sessions.get().set(id, session, lifeOf(session.intervalMillis()));
        return session;
    }

    private Optional<SharedSession.Stored> merge(String id, Function<SharedSession.@Nullable Stored, SharedSession.Stored> changes) {
        for (SharedSession.Stored current; (current = sessions.get().get(id)) != null;) {
            SharedSession.Stored next = changes.apply(current);
            if (sessions.get().replace(id, current, next, lifeOf(next.intervalMillis()))) {
                return Optional.of(next);
            }
        }
        return Optional.empty();
    }

    /// Nobody knows the new id yet. A copy stays only if the original has gone unchanged, so a logout in between holds.
    private Optional<SharedSession.Stored> move(String from, String to,
            Function<SharedSession.@Nullable Stored, SharedSession.Stored> changes) {
        SharedSession.Stored current = sessions.get().get(from);
        if (current == null) {
            // An attempt in doubt may have moved it.
            return merge(to, changes);
        }
        for (; current != null; current = sessions.get().get(from)) {
            SharedSession.Stored next = put(to, changes.apply(current));
            if (sessions.get().remove(from, current)) {
                return Optional.of(next);
            }
        }
        deleteById(to);
        return Optional.empty();
    }

    @Override
    public @Nullable SharedSession findById(String id) {
        SharedSession.Stored stored = isId(id) ? sessions.get().get(id) : null;
        return stored == null ? null : sessionOf(id, stored, false);
    }

    private static boolean isId(String id) {
        return id.length() <= ID_CHARS_MAX && StandardCharsets.UTF_8.newEncoder().canEncode(id);
    }

    @Override
    public void deleteById(String id) {
        boolean _ = isId(id) && despiteDoubts(() -> sessions.get().delete(id));
    }

    @Override
    public Map<String, SharedSession> findByIndexNameAndIndexValue(String indexName, String principal) {
        Map<String, SharedSession> found = new HashMap<>();
        if (indexName.equals(PRINCIPAL_NAME_INDEX_NAME)) {
            sessions.get().getAll(index.idsOf(principal)).forEach((id, stored) -> found.put(id, sessionOf(id, stored, false)));
        }
        found.values().removeIf(session -> !session.principal().equals(principal));
        return found;
    }
}
