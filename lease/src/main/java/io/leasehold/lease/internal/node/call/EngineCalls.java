package io.leasehold.lease.internal.node.call;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.call.Caller;
import io.leasehold.lease.internal.protocol.CallFrame.Request;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Passes the calls of one call queue pair to the resident engine. Cards and 0.2.0 clients take this way. Only the connection's thread
/// uses it.
final class EngineCalls {
    private final @Nullable String provider;
    private final SessionEngines tenant;
    private final Executor connectionThread;
    /// Admissions that the control thread has yet to decide, also of cancelled calls.
    private int undecided;

    EngineCalls(@Nullable String provider, SessionEngines tenant, Executor connectionThread) {
        this.provider = provider;
        this.tenant = tenant;
        this.connectionThread = connectionThread;
    }

    boolean serves(String name) {
        return name.equals(provider);
    }

    CompletableFuture<byte[]> serve(Request request, byte[] payload) {
        byte[] response = tenant.respond(request.allocation(), payload, request.isUpdate());
        if (response != null) {
            return CompletableFuture.completedFuture(response);
        }
        if (undecided == Caller.CALLS_MAX) {
            throw CapacityException.of("too many calls wait for the node's control thread");
        }
        undecided++;
        CompletableFuture<byte[]> later = new CompletableFuture<>();
        tenant.admit(request.allocation(), () -> connectionThread.execute(() -> {
            undecided--;
            byte[] admitted = later.isDone() ? null : tenant.respond(request.allocation(), payload, request.isUpdate());
            if (admitted != null) {
                later.complete(admitted);
            } else {
                later.completeExceptionally(AccessDeniedException.of("the heap is gone, or the session may not call its engine", null));
            }
        }));
        return later;
    }
}
