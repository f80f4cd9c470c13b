package io.leasehold.spring;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.spring.SharedSession.Stored;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.MapEvent;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteHashMap.Scanned;
import io.leasehold.structures.Subscription;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionExpiredEvent;

/// Tells every process of the beginning and the end of each session, once it has been [started][#start]. Thread-safe.
///
/// The map of the sessions has no events, since those would carry each request's session to each process. Instead, a second map has a
/// *notice* for each session, with a copy of the session for the listeners. A request that only prolongs its session leaves the notice
/// alone. So when a notice expires, each process checks whether the session has expired too, and writes a new notice with the result. The
/// first such write wins. The notice of an ended session stays for a while, so that no session ends twice.
final class SessionEvents implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(SessionEvents.class.getName());
    private static final String CREATED = "created";
    private static final String LIVE = "live";
    /// The session continues under another id. Listeners get no event for this state.
    private static final String MOVED = "moved";
    private static final String DELETED = "deleted";
    private static final String EXPIRED = "expired";
    private static final Duration ENDED_LIFE = Duration.ofMinutes(5);
    private static final Duration PAUSE = Duration.ofSeconds(1);
    /// Bounds the load of scans that follow each other.
    private static final Duration REST_PER_SESSION = Duration.ofMillis(1);
    /// A process whose clock is ahead checks a session at most so often within the session's timeout.
    private static final int LOOKS_MAX = 60;
    /// An entry of a map with events has up to 1 MiB, and an event has two.
    private static final int COPY_BYTES_MAX = 256 << 10;
    /// A request waits for its notice for this fraction of the timeout.
    private static final int PATIENCE_DIVISOR = 40;

    final NoticeWrites writes;

    private final MapBuilder<String, Notice> builder;
    private final Duration timeout;
    private final Supplier<RemoteHashMap<String, Stored>> sessions;
    private final SharedSessions.Parts parts;
    private final CountDownLatch firstAttempt = new CountDownLatch(1);
    private final AtomicBoolean mayLackNotices = new AtomicBoolean();
    private volatile @Nullable Thread keeper;
    private volatile @Nullable RemoteHashMap<String, Notice> notices;
    private volatile boolean isClosed;

    /// The stored form, whose codec has its components in its name.
    record Notice(String state, Stored session) {
        boolean hasEnded() {
            return !state.equals(CREATED) && !state.equals(LIVE);
        }
    }

    SessionEvents(Leasehold client, SessionSettings settings, Supplier<RemoteHashMap<String, Stored>> sessions,
            SharedSessions.Parts parts) {
        builder = settings.configure(client.map(settings.name() + "/events", Codec.UTF_8, Codec.ofRecord(Notice.class))).events();
        timeout = settings.timeout();
        writes = new NoticeWrites(timeout.dividedBy(PATIENCE_DIVISOR));
        this.sessions = sessions;
        this.parts = parts;
    }

    /// Returns at once.
    ///
    /// @param source that of the events
    synchronized void start(Object source, ApplicationEventPublisher publisher) {
        if (keeper == null) {
            keeper = Thread.ofPlatform().daemon().name("leasehold-session-events")
                    .start(() -> keep(event -> hear(event, source, publisher)));
        }
    }

    /// Keeps a subscription, and gives a notice to each session that has lost its own or never had one.
    private void keep(Consumer<MapEvent<String, Notice>> listener) {
        Subscription subscription = null;
        try {
            while (!isClosed) {
                int scanned = 0;
                try {
                    if (subscription == null || !subscription.isActive()) {
                        RemoteHashMap<String, Notice> map = Objects.requireNonNullElseGet(notices, builder::open);
                        notices = map;
                        subscription = map.listen(listener, () -> mayLackNotices.set(true));
                        mayLackNotices.set(true);
                    }
                    firstAttempt.countDown();
                    if (mayLackNotices.getAndSet(false)) {
                        for (Iterator<Scanned<String, Stored>> all = sessions.get().scan().iterator(); all.hasNext(); scanned++) {
                            Scanned<String, Stored> found = all.next();
                            write(found.key(), noticeOf(LIVE, found.value()), found.timeToLive(), _ -> false);
                        }
                    }
                } catch (RuntimeException e) {
                    firstAttempt.countDown();
                    noteFailure(e);
                }
                Thread.sleep(PAUSE.plus(REST_PER_SESSION.multipliedBy(scanned)));
            }
        } catch (InterruptedException e) {
            LOG.log(Level.DEBUG, "the events of sessions end", e);
        } finally {
            Optional.ofNullable(subscription).ifPresent(Subscription::close);
        }
    }

    private void noteFailure(RuntimeException cause) {
        mayLackNotices.set(true);
        if (!isClosed) {
            parts.warnings().warn("may go without an event", cause);
        }
    }

    private void hear(MapEvent<String, Notice> event, Object source, ApplicationEventPublisher publisher) {
        Notice before = event.previous();
        Notice now = event.value();
        if (now == null) {
            if (before != null && !before.hasEnded() && event.type().equals(MapEvent.EXPIRED)) {
                lookAt(event.key(), before.session);
            }
            return;
        }
        SharedSession session = new SharedSession(event.key(), now.session, false, parts);
        try {
            // A write in doubt may have been repeated.
            switch (before != null && before.state.equals(now.state) ? LIVE : now.state) {
                case CREATED -> publisher.publishEvent(new SessionCreatedEvent(source, session));
                case DELETED -> publisher.publishEvent(new SessionDeletedEvent(source, session));
                case EXPIRED -> publisher.publishEvent(new SessionExpiredEvent(source, session));
                default -> { }
            }
        } catch (RuntimeException e) {
            LOG.log(Level.ERROR, "a listener has failed on a session that was " + now.state, e);
        }
    }

    private void lookAt(String id, Stored copy) {
        Notice next = new Notice(LIVE, copy);
        Duration life = timeout;
        try {
            Stored session = sessions.get().get(id);
            next = session == null ? new Notice(EXPIRED, copy) : noticeOf(LIVE, session);
            life = session == null ? ENDED_LIFE : lifeLeft(session);
        } catch (LeaseException | IllegalStateException e) {
            LOG.log(Level.DEBUG, "a session is looked at again later", e);
        }
        tryWrite(id, next, life, _ -> false);
    }

    private Duration lifeLeft(Stored session) {
        long intervalMillis = session.intervalMillis();
        long idleMillis = parts.clock().millis() - session.accessedMillis();
        return SharedSessions.lifeOf(intervalMillis <= 0 ? 0
                : Math.clamp(intervalMillis - idleMillis, Math.ceilDiv(intervalMillis, LOOKS_MAX), intervalMillis));
    }

    /// The copy leaves out the longest attributes if they are too long.
    private static Notice noticeOf(String state, Stored session) {
        Map<String, byte[]> kept = new TreeMap<>();
        long bytes = 0;
        for (Map.Entry<String, byte[]> attribute : session.attributes().entrySet().stream()
                .sorted(Comparator.comparingInt(one -> one.getValue().length)).toList()) {
            bytes += attribute.getKey().length() + attribute.getValue().length;
            if (bytes <= COPY_BYTES_MAX) {
                kept.put(attribute.getKey(), attribute.getValue());
            }
        }
        return new Notice(state, new Stored(session.createdMillis(), session.accessedMillis(), session.intervalMillis(),
                session.principal(), kept));
    }

    void noteCreated(String id, Stored session, Duration life) {
        note(id, CREATED, session, life);
    }

    void noteChanged(String id, Stored session, Duration life) {
        note(id, LIVE, session, life);
    }

    void noteMoved(String formerId, Stored session) {
        note(formerId, MOVED, session, ENDED_LIFE);
    }

    void noteDeleted(String id, Stored session) {
        note(id, DELETED, session, ENDED_LIFE);
    }

    void noteExpired(String id, Stored session) {
        note(id, EXPIRED, session, ENDED_LIFE);
    }

    private void note(String id, String state, Stored session, Duration life) {
        if (keeper == null) {
            return;
        }
        Notice notice = noticeOf(state, session);
        boolean isTaken = writes.submit(id, notice.session.attributes().values().stream().mapToInt(bytes -> bytes.length).sum(), () -> {
            if (Uninterruptibles.awaitUninterruptibly(firstAttempt, timeout)) {
                tryWrite(id, notice, life, present -> !present.hasEnded());
            }
        });
        if (!isTaken) {
            noteFailure(new IllegalStateException("too many notices of sessions wait for their nodes"));
        }
    }

    /// Only logs a failure. The session itself has been stored, so its request must not fail.
    private void tryWrite(String id, Notice next, Duration life, Predicate<Notice> replaces) {
        try {
            write(id, next, life, replaces);
        } catch (LeaseException | IllegalStateException | IllegalArgumentException e) {
            noteFailure(e);
        }
    }

    private void write(String id, Notice next, Duration life, Predicate<Notice> replaces) {
        RemoteHashMap<String, Notice> map = notices;
        if (map != null) {
            Retries.despiteDoubts(() -> Retries.untilWon("the notice of a session", () -> {
                Notice present = map.putIfAbsent(id, next, life);
                return present == null || !replaces.test(present) || map.replace(id, present, next, life) ? next : null;
            }));
        }
    }

    @Override
    public void close() {
        if (!writes.awaitAll(PAUSE)) {
            LOG.log(Level.WARNING, "some sessions may go without an event, since the nodes of their notices do not respond");
        }
        isClosed = true;
        Optional.ofNullable(keeper).ifPresent(Thread::interrupt);
    }
}
