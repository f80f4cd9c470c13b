package io.leasehold.spring;

import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextStoppedEvent;
import org.springframework.context.event.GenericApplicationListenerAdapter;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.ResolvableType;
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
        if (Objects.requireNonNullElseGet(settings.events(), () -> hasServletListeners || hasListener(context))) {
            sessions.events.start(sessions, context);
        } else if (settings.events() == null) {
            sessions.events.startForOthers();
        }
        isRunning = true;
    }

    /// A context lists only the listeners that exist, and passes its events on to its parent.
    private static boolean hasListener(@Nullable ApplicationContext candidate) {
        return candidate instanceof AbstractApplicationContext own
                && (own.getApplicationListeners().stream().anyMatch(SessionEventsStart::wantsSessions)
                        || Stream.of(own.getBeanNamesForType(ApplicationListener.class, true, false))
                                .anyMatch(name -> declaresListener(own.getBeanFactory(), name))
                        || hasListener(own.getParent()));
    }

    /// Creates a bean only if its declaration admits any event, as Spring would for the next one.
    private static boolean declaresListener(ConfigurableListableBeanFactory beans, String name) {
        Class<?> type = beans.getType(name, false);
        if (type == null) {
            return false;
        }
        ResolvableType declared = beans.containsBeanDefinition(name) ? beans.getMergedBeanDefinition(name).getResolvableType()
                : ResolvableType.NONE;
        Class<?> event = Stream.of(declared, ResolvableType.forClass(type))
                .flatMap(listener -> Stream.<Class<?>>ofNullable(listener.as(ApplicationListener.class).getGeneric().resolve()))
                .filter(taken -> !taken.isAssignableFrom(ContextStoppedEvent.class)).findFirst().orElse(null);
        return event != null ? wantsSessions(type, event::isAssignableFrom)
                : beans.isSingleton(name) && beans.getBean(name) instanceof ApplicationListener<?> listener && wantsSessions(listener);
    }

    private static boolean wantsSessions(ApplicationListener<?> listener) {
        return wantsSessions(listener.getClass(), new GenericApplicationListenerAdapter(listener)::supportsEventType);
    }

    /// Many listeners take every event, and Spring Session's own only passes them on.
    private static boolean wantsSessions(Class<?> listener, Predicate<Class<? extends ApplicationEvent>> takes) {
        return !listener.getSimpleName().equals("SessionEventHttpSessionListenerAdapter") && !takes.test(ContextStoppedEvent.class)
                && Stream.of(SessionCreatedEvent.class, SessionDeletedEvent.class, SessionExpiredEvent.class).anyMatch(takes);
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
