package io.leasehold.lease.internal.node.call;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Authorises the calls of one connection. Only the connection's thread uses it.
///
/// The policy runs on the control thread, so a consent is reused for a short term, as a lease is. A refusal is not reused. At most one
/// question is outstanding, so a session cannot flood the control thread.
final class Permits {
    private static final int CACHED_MAX = 4096;

    /// Decides on the control thread.
    @FunctionalInterface
    interface Policy {
        Permit decide(Scope scope) throws RefusedException;
    }

    /// What a permit is for.
    ///
    /// @param access the rights, as `AccessBits`
    record Scope(long allocation, int access) {
    }

    /// A call that needs a permit, and what happens to it after the decision.
    record Applicant(Scope scope, Consumer<Permit> onPermit, Consumer<RefusedException> onRefusal) {
    }

    private final Policy policy;
    private final Executor controlThread;
    private final Executor connectionThread;
    private final Cache<Scope, Permit> cached;
    private final SequencedMap<Long, Applicant> waiting = new LinkedHashMap<>();
    private boolean isAsking;

    Permits(Policy policy, Executor controlThread, Executor connectionThread, Duration term, LongSupplier clock) {
        this.policy = policy;
        this.controlThread = controlThread;
        this.connectionThread = connectionThread;
        cached = CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(CACHED_MAX).expireAfterWrite(term).ticker(new Ticker() {
            @Override
            public long read() {
                return clock.getAsLong();
            }
        }).build();
    }

    /// Decides on `call`, at once if a permit is cached.
    void authorise(long call, Applicant applicant) {
        Permit permit = cached.getIfPresent(applicant.scope);
        if (permit != null) {
            applicant.onPermit.accept(permit);
        } else {
            waiting.put(call, applicant);
            askNext();
        }
    }

    /// Forgets `call` if it is waiting.
    void withdraw(long call) {
        waiting.remove(call);
    }

    private void askNext() {
        while (!isAsking && !waiting.isEmpty()) {
            Map.Entry<Long, Applicant> first = waiting.firstEntry();
            Scope scope = first.getValue().scope;
            Permit permit = cached.getIfPresent(scope);
            if (permit != null) {
                waiting.pollFirstEntry().getValue().onPermit.accept(permit);
            } else {
                isAsking = true;
                controlThread.execute(() -> ask(first.getKey(), scope));
            }
        }
    }

    /// Runs on the control thread.
    private void ask(long call, Scope scope) {
        try {
            Permit permit = policy.decide(scope);
            connectionThread.execute(() -> {
                cached.put(scope, permit);
                decided(call, scope, applicant -> applicant.onPermit.accept(permit));
            });
        } catch (RefusedException e) {
            connectionThread.execute(() -> decided(call, scope, applicant -> applicant.onRefusal.accept(e)));
        }
    }

    private void decided(long call, Scope scope, Consumer<Applicant> outcome) {
        isAsking = false;
        Applicant applicant = waiting.get(call);
        // The client may have withdrawn the call, and used its number again for another target.
        if (applicant != null && applicant.scope.equals(scope)) {
            waiting.remove(call);
            outcome.accept(applicant);
        }
        askNext();
    }
}
