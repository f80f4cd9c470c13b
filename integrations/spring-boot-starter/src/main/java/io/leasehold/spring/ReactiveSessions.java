package io.leasehold.spring;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.springframework.session.ReactiveFindByIndexNameSessionRepository;
import org.springframework.session.ReactiveSessionRepository;
import reactor.core.publisher.Mono;

/// The same sessions for WebFlux. Each operation waits on a thread of `background`, and goes on if its subscriber leaves. Thread-safe.
final class ReactiveSessions implements ReactiveSessionRepository<SharedSession>, ReactiveFindByIndexNameSessionRepository<SharedSession> {
    private final SharedSessions sessions;
    private final Executor background;

    ReactiveSessions(SharedSessions sessions, Executor background) {
        this.sessions = sessions;
        this.background = background;
    }

    private <T> Mono<T> later(Supplier<Optional<T>> operation) {
        return Mono.fromFuture(() -> CompletableFuture.supplyAsync(operation, background), true).flatMap(Mono::justOrEmpty);
    }

    private Mono<SharedSession> taking(Supplier<Optional<SharedSession>> operation) {
        return Mono.deferContextual(context -> later(context.hasKey(ServedRequest.class)
                ? () -> context.get(ServedRequest.class).take(operation) : operation));
    }

    private Mono<Void> run(Runnable operation) {
        return Mono.fromFuture(() -> CompletableFuture.runAsync(operation, background), true);
    }

    @Override
    public Mono<SharedSession> createSession() {
        return taking(() -> Optional.of(sessions.createSession()));
    }

    @Override
    public Mono<Void> save(SharedSession session) {
        return run(() -> sessions.save(session));
    }

    @Override
    public Mono<SharedSession> findById(String id) {
        return taking(() -> Optional.ofNullable(sessions.findById(id)));
    }

    @Override
    public Mono<Void> deleteById(String id) {
        return run(() -> sessions.deleteById(id));
    }

    @Override
    public Mono<Map<String, SharedSession>> findByIndexNameAndIndexValue(String indexName, String principal) {
        return later(() -> Optional.of(sessions.findByIndexNameAndIndexValue(indexName, principal)));
    }
}
