package io.leasehold.spring;

import io.leasehold.integration.internal.ObjectValues;
import io.leasehold.integration.internal.Warnings;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;
import org.springframework.session.SessionIdGenerator;

/// An HTTP session as one request sees it. It notes what the request changes, so that a save leaves the rest alone.
final class SharedSession implements Session {
    private final ObjectValues values;
    private final Warnings warnings;
    private final SessionIdGenerator ids;
    /// Those that have been decoded or set. An empty one is absent.
    private final Map<String, Optional<Object>> attributes = new HashMap<>();
    private final Set<String> changed = new HashSet<>();
    private Stored stored;
    private String id;
    private @Nullable String storedId;
    private Instant accessed;
    private @Nullable Duration interval;

    /// The stored form, whose codec has its components in its name.
    ///
    /// @param intervalMillis not positive if the session never expires
    /// @param principal empty if there is none
    record Stored(long createdMillis, long accessedMillis, long intervalMillis, String principal, Map<String, byte[]> attributes) {
    }

    /// @param isNew whether the store has yet to get it
    SharedSession(String id, Stored stored, boolean isNew, ObjectValues values, Warnings warnings, SessionIdGenerator ids) {
        this.id = id;
        this.stored = stored;
        this.values = values;
        this.warnings = warnings;
        this.ids = ids;
        storedId = isNew ? null : id;
        accessed = Instant.ofEpochMilli(stored.accessedMillis);
    }

    /// The id under which the store has it, if it does.
    synchronized @Nullable String storedId() {
        return storedId;
    }

    /// Returns what applies the request's changes to the stored session, or to none.
    ///
    /// @throws IllegalArgumentException if an attribute cannot be stored
    synchronized Function<@Nullable Stored, Stored> changes() {
        Map<String, Optional<byte[]>> encoded = new HashMap<>();
        for (String name : changed) {
            try {
                encoded.put(name, Optional.ofNullable(getAttribute(name)).map(values::encode));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("the session cannot store its attribute '" + name + "': " + e.getMessage(), e);
            }
        }
        String principal = Collections.disjoint(changed, SharedSessions.PRINCIPAL_ATTRIBUTES) ? null
                : Objects.requireNonNullElse(new PrincipalNameIndexResolver<>().resolveIndexValueFor(this), "");
        Stored own = stored;
        long accessedMillis = accessed.toEpochMilli();
        Duration ownInterval = interval;
        return current -> {
            Stored base = current == null ? own : current;
            Map<String, byte[]> all = new TreeMap<>(base.attributes);
            encoded.forEach((name, bytes) -> bytes.ifPresentOrElse(value -> all.put(name, value), () -> all.remove(name)));
            return new Stored(base.createdMillis, Math.max(base.accessedMillis, accessedMillis),
                    ownInterval == null ? base.intervalMillis : ownInterval.toMillis(),
                    principal == null ? base.principal : principal, all);
        };
    }

    synchronized void noteSaved(String savedId, Stored saved) {
        storedId = savedId;
        stored = saved;
        interval = null;
        changed.clear();
    }

    synchronized String principal() {
        return stored.principal;
    }

    @Override
    public synchronized String getId() {
        return id;
    }

    @Override
    public synchronized String changeSessionId() {
        id = ids.generate();
        return id;
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // The interface says so.
    public synchronized <T> @Nullable T getAttribute(String name) {
        return (T) attributes.computeIfAbsent(name, this::decode).orElse(null);
    }

    /// The bytes stay in the store, for the release that can read them.
    private Optional<Object> decode(String name) {
        try {
            return Optional.ofNullable(stored.attributes.get(name)).map(values::decode);
        } catch (IllegalArgumentException e) {
            warnings.warn("takes its attribute '" + name + "' for absent", e);
            return Optional.empty();
        }
    }

    @Override
    public synchronized Set<String> getAttributeNames() {
        return Stream.concat(stored.attributes.keySet().stream(), changed.stream()).filter(name -> getAttribute(name) != null)
                .collect(Collectors.toSet());
    }

    @Override
    public synchronized void setAttribute(String name, @Nullable Object value) {
        attributes.put(name, Optional.ofNullable(value));
        changed.add(name);
    }

    @Override
    public void removeAttribute(String name) {
        setAttribute(name, null);
    }

    @Override
    public synchronized Instant getCreationTime() {
        return Instant.ofEpochMilli(stored.createdMillis);
    }

    @Override
    public synchronized void setLastAccessedTime(Instant time) {
        accessed = time;
    }

    @Override
    public synchronized Instant getLastAccessedTime() {
        return accessed;
    }

    @Override
    public synchronized void setMaxInactiveInterval(Duration time) {
        interval = time;
    }

    @Override
    public synchronized Duration getMaxInactiveInterval() {
        return interval != null ? interval : Duration.ofMillis(stored.intervalMillis);
    }

    /// The nodes expire a session, so an application's wrong clock ends none.
    @Override
    public boolean isExpired() {
        return false;
    }
}
