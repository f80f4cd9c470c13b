package io.leasehold.lease.internal.node.call;

import io.leasehold.lease.AccessRight;
import io.leasehold.lease.call.CallProvider;
import io.leasehold.lease.call.Caller;
import io.leasehold.lease.call.Delegation;
import io.leasehold.lease.internal.call.Assembly;
import io.leasehold.lease.internal.call.Outbox;
import io.leasehold.lease.internal.protocol.AccessBits;
import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.protocol.CallFrame;
import io.leasehold.lease.internal.protocol.CallFrame.Aborted;
import io.leasehold.lease.internal.protocol.CallFrame.Cancel;
import io.leasehold.lease.internal.protocol.CallFrame.Data;
import io.leasehold.lease.internal.protocol.CallFrame.Refused;
import io.leasehold.lease.internal.protocol.CallFrame.Request;
import io.leasehold.lease.internal.protocol.CallFrame.Response;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.lease.internal.protocol.RefusedException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Takes the calls of one connection through their stages: assembling the request, authorising it, waiting for the provider, and sending
/// the response. Only the connection's thread uses it.
final class CallDispatcher {
    private static final Set<AccessRight> READ_ONLY = Set.of(AccessRight.READ);

    private final Providers providers;
    private final Permits permits;
    private final Delegation delegation;
    private final LeaseAccesses leaseAccesses;
    private final EngineCalls engine;
    private final BufferQuota quota;
    private final LongAdder served;
    private final Executor connectionThread;
    /// A call stays here until its last frame has left the outbox, so the limit on calls also bounds the outbox.
    private final Map<Long, OpenCall> calls = new LinkedHashMap<>();
    private final Outbox outbox = new Outbox(this::sent);
    /// While the Java heap is short, calls start only when the client has taken the long responses of earlier ones.
    private final SequencedMap<OpenCall, Supplier<CompletableFuture<byte[]>>> held = new LinkedHashMap<>();
    private int longResponses;

    private static final class OpenCall {
        final Request request;
        /// Set while the request is arriving.
        @Nullable Assembly assembly;
        /// Set while the provider is working.
        @Nullable CompletableFuture<byte[]> work;
        BufferQuota.Reservation reserved = BufferQuota.Reservation.NONE;
        boolean hasLongResponse;

        OpenCall(Request request) {
            this.request = request;
        }
    }

    CallDispatcher(Providers providers, Permits permits, Delegation delegation, LeaseAccesses leaseAccesses, EngineCalls engine,
            BufferQuota quota, LongAdder served, Executor connectionThread) {
        this.delegation = delegation;
        this.leaseAccesses = leaseAccesses;
        this.engine = engine;
        this.providers = providers;
        this.permits = permits;
        this.quota = quota;
        this.served = served;
        this.connectionThread = connectionThread;
    }

    Outbox outbox() {
        return outbox;
    }

    /// Handles a frame. One for a call that has ended is ignored, since it may have crossed the node's last frame.
    void receive(CallFrame frame) throws MalformedMessageException {
        OpenCall call = calls.get(frame.call());
        switch (frame) {
            case Request request -> open(request);
            case Data data -> {
                if (call != null && call.assembly != null) {
                    call.assembly.append(data.bytes());
                    authoriseIfComplete(call, call.assembly);
                }
            }
            case Cancel _ -> {
                if (call != null) {
                    end(call, new Aborted(frame.call(), "the client withdrew the call"));
                }
            }
            case Response _, Refused _, Aborted _ -> throw new MalformedMessageException("the client sent a frame that only nodes send");
        }
    }

    private void open(Request request) throws MalformedMessageException {
        OpenCall call = new OpenCall(request);
        if (calls.size() == Caller.CALLS_MAX || calls.putIfAbsent(request.call(), call) != null) {
            throw new MalformedMessageException("call " + request.call() + " is already in flight, or exceeds the limit on calls");
        }
        try {
            call.reserved = quota.reserveRequest(request.payloadBytes(), providers.copiesOf(request), calls.size());
            call.assembly = new Assembly(request.payloadBytes());
            authoriseIfComplete(call, call.assembly);
        } catch (RefusedException e) {
            refuse(call, e);
        }
    }

    private void authoriseIfComplete(OpenCall call, Assembly assembly) {
        if (!assembly.isComplete()) {
            return;
        }
        call.assembly = null;
        Request request = call.request;
        if (LeaseAccesses.serves(request.provider())) {
            // The lease is the authority, so the policy has been asked already.
            start(call, () -> leaseAccesses.serve(request.provider(), assembly.payload()));
            return;
        }
        if (engine.serves(request.provider())) {
            start(call, () -> engine.serve(request, assembly.payload()));
            return;
        }
        served.increment();
        CallProvider provider;
        Set<AccessRight> rights;
        try {
            provider = providers.named(request.provider());
            rights = Set.copyOf(provider.rights(assembly.payload()));
            if (rights.isEmpty()) {
                throw new IllegalStateException("the provider asks for no right");
            }
        } catch (RuntimeException | Error e) {
            end(call, ProviderFailure.beforeStart(request, e));
            return;
        }
        if (request.isUpdate() || rights.equals(READ_ONLY)) {
            permits.authorise(request.call(), new Permits.Applicant(new Permits.Scope(request.allocation(), AccessBits.mask(rights)),
                    permit -> start(call, () -> provider.serve(permit.admit(assembly.payload(), delegation))),
                    refusal -> refuse(call, refusal)));
        } else {
            // The client would report a lost response as a call without effect.
            refuse(call, new RefusedException(Reason.BAD_REQUEST, "the request needs " + rights + ", so it is an update and not a query"));
        }
    }

    // The action that is attached to the future only queues a task, so nothing reads the stage that it returns.
    @SuppressWarnings("FutureReturnValueIgnored")
    private void start(OpenCall call, Supplier<CompletableFuture<byte[]>> work) {
        if (mustHold()) {
            held.put(call, work);
            return;
        }
        try {
            call.work = Objects.requireNonNull(work.get(), "the provider returned no future");
            // A response that is there already must count before the next call starts.
            Executor finisher = call.work.isDone() ? Runnable::run : connectionThread;
            call.work.whenComplete((response, failure) -> finisher.execute(() -> finish(call, response, failure)));
        } catch (RuntimeException | Error e) {
            end(call, ProviderFailure.afterStart(call.request, e));
        }
    }

    private boolean mustHold() {
        return longResponses > 0 && quota.isShort();
    }

    private void startHeld() {
        while (!held.isEmpty() && !mustHold()) {
            Map.Entry<OpenCall, Supplier<CompletableFuture<byte[]>>> first = held.pollFirstEntry();
            start(first.getKey(), first.getValue());
        }
    }

    private void finish(OpenCall call, byte @Nullable [] response, @Nullable Throwable failure) {
        if (call.work == null) {
            // The call was cancelled.
            return;
        }
        if (response == null) {
            end(call, ProviderFailure.afterStart(call.request, failure != null ? failure : new NullPointerException("response")));
            return;
        }
        release(call);
        try {
            if (response.length > Caller.PAYLOAD_BYTES_MAX) {
                throw new RefusedException(Reason.BAD_REQUEST,
                        "a response of " + response.length + " bytes exceeds the limit of " + Caller.PAYLOAD_BYTES_MAX + " bytes");
            }
            call.reserved = quota.reserveResponse(response.length);
            call.hasLongResponse = response.length > CallCodec.MESSAGE_BYTES;
            longResponses += call.hasLongResponse ? 1 : 0;
            outbox.put(new Response(call.request.call(), response.length), response);
        } catch (RefusedException e) {
            // The provider has done its work, so only a query can still be refused as a call without effect.
            long id = call.request.call();
            end(call, call.request.isUpdate() ? new Aborted(id, e.reply().detail()) : new Refused(id, e.reply()));
        }
    }

    private void refuse(OpenCall call, RefusedException refusal) {
        end(call, new Refused(call.request.call(), refusal.reply()));
    }

    private void end(OpenCall call, CallFrame last) {
        release(call);
        outbox.put(last);
    }

    private void sent(long id) {
        release(Objects.requireNonNull(calls.remove(id)));
    }

    /// Gives up whatever the call holds in its current stage.
    private void release(OpenCall call) {
        permits.withdraw(call.request.call());
        quota.release(call.reserved);
        call.reserved = BufferQuota.Reservation.NONE;
        held.remove(call);
        if (call.hasLongResponse) {
            call.hasLongResponse = false;
            longResponses--;
            // The outbox may be filling a message.
            connectionThread.execute(this::startHeld);
        }
        call.assembly = null;
        CompletableFuture<byte[]> work = call.work;
        call.work = null;
        if (work != null) {
            work.cancel(false);
        }
    }

    /// Cancels all calls, because the connection has ended.
    void close() {
        calls.values().forEach(this::release);
        calls.clear();
    }
}
