package io.leasehold.spring;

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
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.session.PrincipalNameIndexResolver;
import org.springframework.session.Session;

/// An HTTP session as one request sees it. It notes what the request changes, so that a save leaves the rest alone.
final class SharedSession implements Session {
    /// Under this prefix Spring keeps the callbacks that run a bean's `@PreDestroy`. Forged bytes could make such a callback invoke any
    /// method, so these attributes are not stored.
    private static final String CALLBACK_PREFIX = "org.springframework.web.context.request.ServletRequestAttributes.DESTRUCTION_CALLBACK.";

    /// Whether a save has failed to add the session to its principal's index. The request saves again when it ends, and that save must fail
    /// unless it adds the session.
    volatile boolean isUnlisted;

    private final SharedSessions.Parts parts;
    /// Those that have been decoded or set. An empty one is absent.
    private final Map<String, Optional<Object>> attributes = new HashMap<>();
    private final Set<String> changed = new HashSet<>();
    private Stored stored;
    private String id;
    private @Nullable String storedId;
    private Instant accessed;
    /// The time of the last access. It is the time of loading if, by this process's clock, the stored time lies in the future or the
    /// session would have expired although the node still has it.
    private Instant idleSince;
    private boolean isTouched;
    private @Nullable Duration interval;

    /// The stored form, whose codec has its components in its name.
    ///
    /// @param intervalMillis not positive if the session never expires
    /// @param principal empty if there is none
    record Stored(long createdMillis, long accessedMillis, long intervalMillis, String principal, Map<String, byte[]> attributes) {
    }

    /// @param isNew whether the store has yet to get it
    SharedSession(String id, Stored stored, boolean isNew, SharedSessions.Parts parts) {
        this.id = id;
        this.stored = stored;
        this.parts = parts;
        storedId = isNew ? null : id;
        accessed = Instant.ofEpochMilli(stored.accessedMillis);
        idleSince = believed(stored, parts.clock().instant());
    }

    private static Instant believed(Stored live, Instant now) {
        long idleMillis = now.toEpochMilli() - live.accessedMillis;
        return idleMillis < 0 || (live.intervalMillis > 0 && idleMillis >= live.intervalMillis) ? now
                : Instant.ofEpochMilli(live.accessedMillis);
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
                encoded.put(name, Optional.ofNullable(getAttribute(name)).map(parts.values()::encode));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("the session cannot store its attribute '" + name + "': " + e.getMessage(), e);
            }
        }
        String principal = Collections.disjoint(changed, SharedSessions.PRINCIPAL_ATTRIBUTES) ? null
                : Objects.requireNonNullElse(new PrincipalNameIndexResolver<>().resolveIndexValueFor(this), "");
        Stored own = stored;
        long accessedMillis = accessed.toEpochMilli();
        boolean touches = isTouched;
        Duration ownInterval = interval;
        return current -> {
            Stored base = current == null ? own : current;
            Map<String, byte[]> all = new TreeMap<>(base.attributes);
            encoded.forEach((name, bytes) -> bytes.ifPresentOrElse(value -> all.put(name, value), () -> all.remove(name)));
            // A request may set the time back, but not over that of another request.
            long lastMillis = !touches ? base.accessedMillis : base.accessedMillis == own.accessedMillis ? accessedMillis
                    : Math.max(base.accessedMillis, accessedMillis);
            return new Stored(base.createdMillis, lastMillis, ownInterval == null ? base.intervalMillis : millisOf(ownInterval),
                    principal == null ? base.principal : principal, all);
        };
    }

    /// A stored zero stands for ever, so the shortest timeout is a millisecond.
    private static long millisOf(Duration interval) {
        long millis = TimeUnit.MILLISECONDS.convert(interval);
        return interval.isNegative() ? Math.min(-1, millis) : Math.max(1, millis);
    }

    /// How long the session has left with these changes: zero for ever, and `null` if it has expired.
    synchronized @Nullable Duration lifeWith(Stored next) {
        long idleMillis = next.accessedMillis == accessed.toEpochMilli() ? idleMillis() : 0;
        return Duration.ZERO.equals(interval) || (next.intervalMillis > 0 && idleMillis >= next.intervalMillis) ? null
                : SharedSessions.lifeOf(next.intervalMillis - idleMillis);
    }

    private long idleMillis() {
        return Math.max(0, parts.clock().millis() - idleSince.toEpochMilli());
    }

    /// Whether a save does more than to prolong the session.
    synchronized boolean isChanged() {
        return !changed.isEmpty() || interval != null || accessed.toEpochMilli() < stored.accessedMillis;
    }

    synchronized void noteSaved(String savedId, Stored saved) {
        if (saved.accessedMillis != accessed.toEpochMilli()) {
            accessed = Instant.ofEpochMilli(saved.accessedMillis);
            idleSince = believed(saved, parts.clock().instant());
        }
        storedId = savedId;
        stored = saved;
        interval = null;
        isTouched = false;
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
        id = parts.ids().generate();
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
            return Optional.ofNullable(stored.attributes.get(name)).map(parts.values()::decode);
        } catch (IllegalArgumentException e) {
            parts.warnings().warn("takes its attribute '" + name + "' for absent", e);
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
        if (!name.startsWith(CALLBACK_PREFIX)) {
            changed.add(name);
        }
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
        idleSince = time;
        isTouched = true;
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

    @Override
    public synchronized boolean isExpired() {
        long intervalMillis = interval == null ? stored.intervalMillis : millisOf(interval);
        return Duration.ZERO.equals(interval) || (intervalMillis > 0 && idleMillis() >= intervalMillis);
    }
}
