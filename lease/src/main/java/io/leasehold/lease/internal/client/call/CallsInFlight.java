package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.internal.call.Assembly;
import io.leasehold.lease.internal.call.Outbox;
import io.leasehold.lease.internal.protocol.CallFrame;
import io.leasehold.lease.internal.protocol.CallFrame.Aborted;
import io.leasehold.lease.internal.protocol.CallFrame.Cancel;
import io.leasehold.lease.internal.protocol.CallFrame.Data;
import io.leasehold.lease.internal.protocol.CallFrame.Refused;
import io.leasehold.lease.internal.protocol.CallFrame.Request;
import io.leasehold.lease.internal.protocol.CallFrame.Response;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// The calls of one connection that the node has not ended yet, and their incomplete responses. Not thread-safe.
final class CallsInFlight {
    private final Map<Long, ClientCall> calls = new LinkedHashMap<>();
    private final Map<Long, Assembly> responses = new HashMap<>();
    private final Outbox outbox = new Outbox(_ -> { });
    private final Runnable onRemoved;

    /// Creates an empty table.
    ///
    /// @param onRemoved runs once for each added call, when the node no longer counts it and before its future completes
    CallsInFlight(Runnable onRemoved) {
        this.onRemoved = onRemoved;
    }

    Outbox outbox() {
        return outbox;
    }

    void add(ClientCall call) {
        if (call.markSent()) {
            calls.put(call.request().call(), call);
            outbox.put(call.request(), call.payload());
        } else {
            onRemoved.run();
        }
    }

    /// Tells the node to drop a call that has ended here, unless the node has ended it or never saw it.
    void withdraw(long id) {
        if (!calls.containsKey(id)) {
            return;
        }
        if (outbox.remove(id)) {
            remove(id);
        } else {
            outbox.put(new Cancel(id));
        }
    }

    void receive(CallFrame frame) throws MalformedMessageException {
        long id = frame.call();
        ClientCall call = calls.get(id);
        if (call == null) {
            throw new MalformedMessageException("the node responded to call " + id + ", which is not in flight");
        }
        switch (frame) {
            case Response response -> responses.put(id, new Assembly(response.payloadBytes()));
            case Data data -> {
                Assembly response = responses.get(id);
                if (response == null) {
                    throw new MalformedMessageException("the node sent data for call " + id + " before its response");
                }
                response.append(data.bytes());
            }
            case Refused refused -> {
                remove(id);
                call.refuse(refused.failure());
            }
            case Aborted aborted -> {
                remove(id);
                call.lose(aborted.detail(), null);
            }
            case Request _, Cancel _ -> throw new MalformedMessageException("the node sent a client's frame: " + frame);
        }
        Assembly response = responses.get(id);
        if (response != null && response.isComplete()) {
            remove(id);
            call.succeed(response.payload());
        }
    }

    /// Removes all calls, and passes each to `ending`.
    void endAll(Consumer<ClientCall> ending) {
        for (ClientCall call : List.copyOf(calls.values())) {
            remove(call.request().call());
            ending.accept(call);
        }
    }

    private void remove(long id) {
        calls.remove(id);
        responses.remove(id);
        outbox.remove(id);
        onRemoved.run();
    }
}
