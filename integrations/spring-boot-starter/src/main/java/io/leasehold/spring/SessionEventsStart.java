package io.leasehold.spring;

import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextStoppedEvent;
import org.springframework.context.event.GenericApplicationListener;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.session.events.SessionCreatedEvent;
import org.springframework.session.events.SessionDeletedEvent;
import org.springframework.session.events.SessionExpiredEvent;

/// Starts the [SessionEvents] if they are wanted, once the application's listeners are known and before its server takes requests.
final class SessionEventsStart implements SmartLifecycle {
    private final SharedSessions sessions;
    private final SessionSettings settings;
    private final AbstractApplicationContext context;
    private final boolean hasServletListeners;
    private volatile boolean isRunning;

    SessionEventsStart(SharedSessions sessions, SessionSettings settings, AbstractApplicationContext context, boolean hasServletListeners) {
        this.sessions = sessions;
        this.settings = settings;
        this.context = context;
        this.hasServletListeners = hasServletListeners;
    }

    @Override
    public void start() {
        if (Objects.requireNonNullElseGet(settings.events(),
                () -> hasServletListeners || context.getApplicationListeners().stream().anyMatch(SessionEventsStart::wantsSessions))) {
            sessions.events.start(sessions, context);
        }
        isRunning = true;
    }

    /// Many listeners take every event, and Spring Session's own only passes them on.
    private static boolean wantsSessions(ApplicationListener<?> listener) {
        GenericApplicationListener typed = new GenericApplicationListenerAdapter(listener);
        return !listener.getClass().getSimpleName().equals("SessionEventHttpSessionListenerAdapter")
                && !typed.supportsEventType(ContextStoppedEvent.class)
                && Stream.of(SessionCreatedEvent.class, SessionDeletedEvent.class, SessionExpiredEvent.class)
                        .anyMatch(typed::supportsEventType);
    }

    @Override
    public void stop() {
        isRunning = false;
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public int getPhase() {
        return 0;
    }
}
